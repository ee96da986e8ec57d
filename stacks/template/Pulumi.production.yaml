# The production environment. Replace the values that are marked, then run: pulumi up --stack production
config:
  rossoctl:cluster:
    # Replace: the kubeconfig context of your production cluster.
    context: production
  rossoctl:platform:
    images: __PRODUCTION_IMAGES__
    # Create the namespace rossoctl-system yourself, with the two Secrets that Keycloak needs.
    createNamespace: false
    # Keycloak with your own PostgreSQL.
    keycloak:
      # Replace: the name under which people and pods reach Keycloak. Route it to the Service rossoctl-keycloak.
      hostname: login.example.com
      # A Secret of type kubernetes.io/tls, with the certificate for that name.
      tlsSecret: keycloak-tls
      database:
        # A Secret with the keys host, port, dbname, username and password.
        secret: keycloak-database
      replicas: 2
    replicas: 3
    priorityClassName: system-cluster-critical
    namespaces:
      - name: agents
    featureGates:
      # Tools check tokens too. Without this gate they would answer anybody.
      injectTools: true
  rossoctl:agents:
    namespace: agents
    agents:
      hello:
        build: hello
        port: 8080
        protocols: []
        replicas: 2
