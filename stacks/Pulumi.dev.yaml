# A shared development cluster: the operator watches only the listed namespaces and has no cluster-wide permissions on workloads.
# Card signatures are verified and reported, but not enforced. SPIRE's namespace `spire` must exist.
config:
  rossoctl:platform:
    image: registry.example/rossoctl:0.1.0
    mode: namespaced
    namespaces:
      - name: team1
        defaults:
          identity:
            realm: team1
          trace:
            sampling:
              rate: 1
      - name: team2
    verification:
      requireSignature: true
      audit: true
    config:
      spiffe:
        trustDomain: dev.example
      mtls:
        mode: permissive
      rollout:
        maxConcurrentWorkloads: 50
    featureGates:
      skillDiscovery: true
