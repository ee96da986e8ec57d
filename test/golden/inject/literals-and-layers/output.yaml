apiVersion: v1
kind: Pod
metadata:
  generateName: weather-agent-7d9f8c6b5-
  namespace: team1
  labels:
    app: weather-agent
    pod-template-hash: 7d9f8c6b5
    rossoctl.io/type: agent
  ownerReferences:
    - apiVersion: apps/v1
      kind: ReplicaSet
      name: weather-agent-7d9f8c6b5
      uid: 0f7c4c1e-1111-4222-8333-000000000001
      controller: true
  annotations:
    rossoctl.io/injected: proxy-init,envoy-proxy
    rossoctl.io/defaults-hash: b66fe516eb79e68d
    rossoctl.io/settings: '{"featureGates.perWorkloadConfigResolution":"true","identity.allowedAudiences":"[\"weather\",\"urn:x,y\"]","identity.issuer":"https://sso.example/realms/team1-realm","identity.jwksUrl":"https://sso.example/realms/team1-realm/protocol/openid-connect/certs","identity.realm":"team1-realm","identity.url":"https://sso.example/","spiffe.trustDomain":"prod.example","tokenExchange.scopes":"openid weather","tokenExchange.tokenUrl":"https://sso.example/realms/team1-realm/protocol/openid-connect/token","trace.endpoint":"https://otel.team1:4318","trace.protocol":"http/protobuf","trace.sampling.type":"always_on"}'
    rossoctl.io/follows: 2.44136fa355b3678a
    rossoctl.io/config-hash: 11985225c32b2175736def16504b9bd87b06925c415ab3d49c4aeed43faf4b6b
    rossoctl.io/keycloak-client-credentials-secret-name: rossoctl-keycloak-client-credentials-505ef932f6b76b84
spec:
  containers:
    - name: agent
      image: example.test/weather:1
      ports:
        - containerPort: 8080
      env:
        - name: OTEL_EXPORTER_OTLP_TRACES_ENDPOINT
          value: https://otel.team1:4318/v1/traces
        - name: OTEL_EXPORTER_OTLP_TRACES_PROTOCOL
          value: http/protobuf
        - name: OTEL_SERVICE_NAME
          value: weather-agent
        - name: OTEL_RESOURCE_ATTRIBUTES
          value: service.namespace=team1,k8s.namespace.name=team1,k8s.deployment.name=weather-agent
        - name: OTEL_METRICS_EXPORTER
          value: none
        - name: OTEL_LOGS_EXPORTER
          value: none
        - name: MLFLOW_ENABLE_OTLP_EXPORTER
          value: "false"
  initContainers:
    - name: proxy-init
      image: ghcr.io/rossoctl/rossoctl-sidecar:0.1.0
      imagePullPolicy: IfNotPresent
      args:
        - proxy-init
      env:
        - name: PROXY_PORT
          value: "15123"
        - name: INBOUND_PROXY_PORT
          value: "15124"
        - name: ADMIN_PORT
          value: "9901"
        - name: HEALTH_PORT
          value: "15125"
        - name: PROXY_UID
          value: "1337"
      resources:
        requests:
          cpu: 10m
          memory: 16Mi
        limits:
          memory: 64Mi
      securityContext:
        runAsUser: 0
        runAsGroup: 0
        runAsNonRoot: false
        privileged: false
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop:
            - ALL
          add:
            - NET_ADMIN
            - NET_RAW
        seccompProfile:
          type: RuntimeDefault
      terminationMessagePolicy: FallbackToLogsOnError
      volumeMounts:
        - name: rossoctl-run
          mountPath: /run
    - name: envoy-proxy
      image: ghcr.io/rossoctl/rossoctl-sidecar:0.1.0
      imagePullPolicy: IfNotPresent
      args:
        - envoy-proxy
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_UID
          valueFrom:
            fieldRef:
              fieldPath: metadata.uid
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIPs
        - name: SERVICE_ACCOUNT
          valueFrom:
            fieldRef:
              fieldPath: spec.serviceAccountName
        - name: AUTHBRIDGE_MODE
          value: envoy-sidecar
        - name: MTLS_MODE
          value: permissive
        - name: SPIFFE_ENDPOINT_SOCKET
          value: unix:///run/spire/agent-sockets/agent.sock
        - name: KEYCLOAK_URL
          value: https://sso.example/
        - name: KEYCLOAK_REALM
          value: team1-realm
        - name: ISSUER
          value: https://sso.example/realms/team1-realm
        - name: JWKS_URL
          value: https://sso.example/realms/team1-realm/protocol/openid-connect/certs
        - name: TOKEN_URL
          value: https://sso.example/realms/team1-realm/protocol/openid-connect/token
        - name: CLOCK_SKEW_SECONDS
          value: "30"
        - name: BYPASS_PATHS
          value: '["/.well-known/*","/healthz","/readyz","/livez","/metrics"]'
        - name: INBOUND_RESOURCE_METADATA
          value: sidecar
        - name: CLIENT_AUTH
          value: client-secret
        - name: ALLOWED_AUDIENCES
          value: '["weather","urn:x,y"]'
        - name: TARGET_AUDIENCE
          value: downstream-service
        - name: TARGET_SCOPES
          value: openid weather
        - name: ROUTES
          value: "[]"
        - name: PLAIN_TCP
          value: allow
        - name: SPIFFE_TRUST_DOMAIN
          value: prod.example
        - name: OTEL_EXPORTER_OTLP_ENDPOINT
          value: https://otel.team1:4318
        - name: OTEL_EXPORTER_OTLP_PROTOCOL
          value: http/protobuf
        - name: OTEL_TRACES_SAMPLER
          value: always_on
        - name: OTEL_TRACES_SAMPLER_ARG
          value: "0.1"
        - name: TRACE_MAX_SPANS_PER_SECOND
          value: "200"
        - name: TRACE_JOIN_BY_TOKEN
          value: "true"
        - name: AUDIT_LINES
          value: all
        - name: AUDIT_LINES_PER_SECOND
          value: "50"
        - name: AUDIT_USER
          value: name
        - name: WORKLOAD_KIND
          value: Deployment
        - name: WORKLOAD_NAME
          value: weather-agent
        - name: WORKLOAD_TYPE
          value: agent
        - name: OUTBOUND_PORT
          value: "15123"
        - name: INBOUND_PORT
          value: "15124"
        - name: ADMIN_PORT
          value: "9901"
        - name: HEALTH_PORT
          value: "15125"
        - name: APPLICATION_PORT
          value: ""
        - name: CREDENTIALS_DIR
          value: /etc/rossoctl/credentials
        - name: CREDENTIALS_SECRET
          value: rossoctl-keycloak-client-credentials-505ef932f6b76b84
        - name: OPERATOR_ADDRESS
          value: rossoctl-webhook.rossoctl-system.svc:9444
      ports:
        - name: rossoctl-out
          containerPort: 15123
          protocol: TCP
        - name: rossoctl-in
          containerPort: 15124
          protocol: TCP
        - name: rossoctl-admin
          containerPort: 9901
          protocol: TCP
        - name: rossoctl-health
          containerPort: 15125
          protocol: TCP
      resources:
        requests:
          cpu: 50m
          memory: 128Mi
        limits:
          memory: 512Mi
      securityContext:
        runAsUser: 1337
        runAsGroup: 1337
        runAsNonRoot: true
        privileged: false
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop:
            - ALL
        seccompProfile:
          type: RuntimeDefault
      terminationMessagePolicy: FallbackToLogsOnError
      startupProbe:
        httpGet:
          path: /readyz
          port: 15125
        timeoutSeconds: 2
        periodSeconds: 1
        failureThreshold: 120
      livenessProbe:
        httpGet:
          path: /healthz
          port: 15125
        timeoutSeconds: 2
        periodSeconds: 10
        failureThreshold: 3
      readinessProbe:
        httpGet:
          path: /readyz?serving
          port: 15125
        timeoutSeconds: 2
        periodSeconds: 5
        failureThreshold: 3
      restartPolicy: Always
      lifecycle:
        preStop:
          exec:
            command:
              - node
              - -e
              - process.kill(1, 'SIGUSR2')
      volumeMounts:
        - name: rossoctl-work
          mountPath: /run/rossoctl
        - name: rossoctl-spiffe-socket
          mountPath: /run/spire/agent-sockets
          readOnly: true
        - name: rossoctl-keycloak-client-credentials-505ef932f6b76b84
          mountPath: /etc/rossoctl/credentials
          readOnly: true
        - name: rossoctl-operator
          mountPath: /etc/rossoctl/operator
          readOnly: true
  volumes:
    - name: rossoctl-run
      emptyDir:
        medium: Memory
        sizeLimit: 1Mi
    - name: rossoctl-work
      emptyDir:
        medium: Memory
        sizeLimit: 16Mi
    - name: rossoctl-spiffe-socket
      csi:
        driver: csi.spiffe.io
        readOnly: true
    - name: rossoctl-keycloak-client-credentials-505ef932f6b76b84
      secret:
        secretName: rossoctl-keycloak-client-credentials-505ef932f6b76b84
        optional: true
    - name: rossoctl-operator
      projected:
        sources:
          - serviceAccountToken:
              audience: rossoctl-webhook.rossoctl-system.svc
              expirationSeconds: 3600
              path: token
          - configMap:
              name: rossoctl-authbridge-config
              items:
                - key: operator-ca.crt
                  path: ca.crt
              optional: true
        defaultMode: 420
