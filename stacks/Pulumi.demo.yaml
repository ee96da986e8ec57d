# What `npm run demo` installs in a lab: like local, plus signature verification and NetworkPolicies. The demo publishes the trust
# bundle of SPIRE's upstream CA, makes its Keycloak reachable from pods at this address, and runs `rossoctl prepare-realm` against it.
config:
  rossoctl:platform:
    image: lab.local/rossoctl:dev
    imagePullPolicy: IfNotPresent
    logLevel: debug
    namespaces:
      - name: team1
    verification:
      requireSignature: true
    networkPolicies:
      enforce: true
    config:
      images:
        envoyProxy: lab.local/rossoctl-sidecar:dev
        proxyInit: lab.local/rossoctl-sidecar:dev
        sidecar: lab.local/rossoctl-sidecar:dev
      spiffe:
        trustDomain: lab.local
      identity:
        url: http://keycloak.idp.svc:8080
        realm: agents
        clientAuth: service-account
      oauthClients:
        registrars:
          - url: http://keycloak.idp.svc:8080
            realm: agents
            # The client through which the lab's user logs in. Her token has an agent's audience only if it asks for that agent's scope.
            userClients: [application]
            userScopes: optional
      trace:
        sampling:
          type: always
    featureGates:
      injectTools: true
      skillDiscovery: true
