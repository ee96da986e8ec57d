# The minimum settings for your own cluster: images that its nodes can pull, and the issuer of callers' tokens. Everything else
# has its default; copy what you need from the other environments.
config:
  rossoctl:platform:
    image: registry.example/rossoctl:0.1.0
    config:
      images:
        envoyProxy: registry.example/rossoctl-sidecar:0.1.0
        proxyInit: registry.example/rossoctl-sidecar:0.1.0
        sidecar: registry.example/rossoctl-sidecar:0.1.0
      # For the operator to register each agent's OAuth client, add what `rossoctl prepare-realm` prints. Where agents run already, read
      # docs/migrate-clients.md first: another clientAuth changes the audience of their tokens.
      identity:
        url: https://keycloak.example
        realm: agents
