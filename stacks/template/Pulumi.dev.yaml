# The development environment. It is deployed to the current context of your kubeconfig.
# To tie it to one cluster, add this below config:  rossoctl:cluster: { context: NAME }
config:
  rossoctl:platform:
    # The images of the platform and of each agent with `build` are built and sent here.
    images: __IMAGES__
    # A Keycloak for development, with an embedded database on a volume.
    keycloak: true
    replicas: 1
    namespaces:
      - name: agents
    featureGates:
      # Tools check tokens too. Without this gate they would answer anybody.
      injectTools: true
  rossoctl:agents:
    namespace: agents
    # Tools go into a section `tools` beside this one, in the same form.
    agents:
      hello:
        # A folder with a Node program. For any other program, name its image instead, with `image`.
        build: hello
        port: 8080
        # This agent is plain HTTP. Remove the line for an agent that speaks A2A, and its card will be fetched.
        protocols: []
