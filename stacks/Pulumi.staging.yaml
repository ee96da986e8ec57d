# Staging: production's rules, so that a release is tested under them, but with the released tag, two replicas and faster rollouts. An
# agent's NetworkPolicy follows the verdict on its card. SPIRE publishes its bundle in namespace `spire`, which must exist.
config:
  rossoctl:platform:
    image: registry.example/rossoctl:0.1.0
    replicas: 2
    requireNamespaceLabel: true
    namespaces:
      - name: agents
        defaults:
          mtls:
            mode: strict
    verification:
      requireSignature: true
      trustBundle:
        name: spire-bundle
        namespace: spire
    networkPolicies:
      enforce: true
    config:
      spiffe:
        trustDomain: staging.example
      # For the operator to register each agent's OAuth client, add what `rossoctl prepare-realm` prints. Where agents run already, read
      # docs/migrate-clients.md first: another clientAuth changes the audience of their tokens.
      identity:
        url: https://keycloak.staging.example
        realm: agents
      trace:
        sampling:
          type: probabilistic
          rate: 0.5
      rollout:
        maxConcurrentWorkloads: 20
