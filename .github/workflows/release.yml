# Publishes the package and the signed images of a tag. docs/releasing.md says what to set first.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

concurrency: release-${{ github.ref_name }}

defaults:
  run:
    shell: bash

env:
  NODE_VERSION: "26"

jobs:
  # The only job that runs the development dependencies. It can publish nothing.
  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: ${{ env.NODE_VERSION }}
          package-manager-cache: false
      - run: npm ci --ignore-scripts
      - name: Check the tag and the settings, and pack
        run: node scripts/release.ts --out dist/release
        env:
          NPM_PACKAGE: ${{ vars.NPM_PACKAGE }}
          IMAGE_REGISTRY: ${{ vars.IMAGE_REGISTRY }}
          HAS_REGISTRY_LOGIN: ${{ secrets.REGISTRY_USERNAME != '' && secrets.REGISTRY_PASSWORD != '' }}
      - run: npm run test:unit
      - run: npm test -- test/process/package.test.ts
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: package
          path: dist/release/*.tgz
          if-no-files-found: error
          overwrite: true

  # Builds from the packed file, as a user does.
  images:
    needs: pack
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      attestations: write # stores the provenance
      id-token: write # signs without a key
      packages: write # pushes, if the registry is ghcr.io
    env:
      IMAGE_REGISTRY: ${{ vars.IMAGE_REGISTRY }}
    steps:
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: ${{ env.NODE_VERSION }}
          package-manager-cache: false
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: package
      - name: Install the package
        run: npm install --ignore-scripts --prefix . ./*.tgz
      - name: Log in to the registry
        run: printf '%s' "$PASSWORD" | docker login "${IMAGE_REGISTRY%%/*}" --username "$USERNAME" --password-stdin
        env:
          USERNAME: ${{ secrets.REGISTRY_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || (startsWith(vars.IMAGE_REGISTRY, 'ghcr.io/') && github.token) }}
      - name: Push the images
        run: node_modules/.bin/rossoctl image --push --registry "$IMAGE_REGISTRY" | tee images.txt
      - name: Sign the images
        id: sign
        run: |
          for name in rossoctl rossoctl-sidecar; do
            if ! reference=$(grep -E "/$name@sha256:[0-9a-f]{64}\$" images.txt); then
              echo "::error::rossoctl image printed no digest for $name."
              exit 1
            fi
            cosign sign --yes --recursive "$reference"
            echo "$name=${reference#*@}" >> "$GITHUB_OUTPUT"
            echo "- $reference" >> "$GITHUB_STEP_SUMMARY"
          done
      - name: Record the provenance of the operator
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ vars.IMAGE_REGISTRY }}/rossoctl
          subject-digest: ${{ steps.sign.outputs.rossoctl }}
          push-to-registry: true
          create-storage-record: false
      - name: Record the provenance of the sidecar
        uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ vars.IMAGE_REGISTRY }}/rossoctl-sidecar
          subject-digest: ${{ steps.sign.outputs.rossoctl-sidecar }}
          push-to-registry: true
          create-storage-record: false

  # Last, because npm never accepts a version twice. Everything before it can be repeated.
  publish:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      id-token: write # provenance, and trusted publishing
    steps:
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: ${{ env.NODE_VERSION }}
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: package
      - name: Publish the package
        # Without a token, npm logs in as the package's trusted publisher.
        run: |
          registry=$(npm config get registry)
          if [ -n "$NPM_TOKEN" ]; then npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"; fi
          npm publish ./*.tgz --provenance --access public --tag "$DIST_TAG"
        env:
          DIST_TAG: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
