# Production: images are pinned by digest (set the operator's here or with --image, and the injected ones here), namespaces opt in by label,
# the operator is scheduled before the pods that depend on it, and a platform change restarts few workloads at a time. An agent whose card
# is not signed by an identity of the trust domain has no network; SPIRE publishes its bundle in namespace `spire`, which must exist.
config:
  rossoctl:platform:
    requireImageDigest: true
    replicas: 3
    priorityClassName: system-cluster-critical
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
      images:
        envoyProxy: registry.example/rossoctl-sidecar@sha256:a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1
        proxyInit: registry.example/rossoctl-sidecar@sha256:a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1
        sidecar: registry.example/rossoctl-sidecar@sha256:a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1
      spiffe:
        trustDomain: prod.example
      # For the operator to register each agent's OAuth client, add what `rossoctl prepare-realm` prints. Where agents run already, read
      # docs/migrate-clients.md first: another clientAuth changes the audience of their tokens.
      identity:
        url: https://keycloak.prod.example
        realm: agents
      trace:
        sampling:
          type: probabilistic
          rate: 0.05
      rollout:
        maxConcurrentWorkloads: 5
