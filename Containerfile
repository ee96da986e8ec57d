# The operator image where a container engine and a registry are at hand; `rossoctl image` needs no engine (docs/images.md).
# Pin both base images by digest in your own pipeline: docker build -f Containerfile -t REGISTRY/rossoctl:VERSION .
ARG NODE_IMAGE=node:26-alpine

FROM ${NODE_IMAGE} AS build
WORKDIR /src
COPY . .
RUN npm ci --ignore-scripts
RUN node scripts/bundle.ts --into dist

FROM ${NODE_IMAGE}
COPY --from=build /src/dist/operator.mjs /app/operator.mjs
COPY --from=build /src/LICENSE /src/dist/operator.packages.json /usr/share/licenses/rossoctl/
LABEL org.opencontainers.image.title=rossoctl org.opencontainers.image.licenses=Apache-2.0
USER 65532:65532
ENV NODE_ENV=production MALLOC_ARENA_MAX=1
ENTRYPOINT ["node", "--max-semi-space-size=2", "--max-old-space-size-percentage=62.5", "/app/operator.mjs"]
