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
    rossoctl.io/settings: '{"SPIFFE identity":"false"}'
    rossoctl.io/follows: 2.44136fa355b3678a
    rossoctl.io/config-hash: a49021e4fe397787b6f2454a021ba2038a9d6aa34139d1abb4dde2a2686b4b19
    rossoctl.io/keycloak-client-credentials-secret-name: rossoctl-keycloak-client-credentials-505ef932f6b76b84
spec:
  containers:
    - name: agent
      image: example.test/weather:1
      ports:
        - containerPort: 8080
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
          value: disabled
        - name: KEYCLOAK_URL
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: KEYCLOAK_URL
              optional: true
        - name: KEYCLOAK_REALM
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: KEYCLOAK_REALM
              optional: true
        - name: ISSUER
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: ISSUER
              optional: true
        - name: JWKS_URL
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: JWKS_URL
              optional: true
        - name: TOKEN_URL
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TOKEN_URL
              optional: true
        - name: IDP_CA
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: IDP_CA
              optional: true
        - name: CLOCK_SKEW_SECONDS
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: CLOCK_SKEW_SECONDS
              optional: true
        - name: BYPASS_PATHS
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: BYPASS_PATHS
              optional: true
        - name: INBOUND_PREFLIGHTS
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: INBOUND_PREFLIGHTS
              optional: true
        - name: INBOUND_RESOURCE_METADATA
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: INBOUND_RESOURCE_METADATA
              optional: true
        - name: INBOUND_LOGIN_SCOPES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: INBOUND_LOGIN_SCOPES
              optional: true
        - name: INBOUND_OPEN_POST_PATHS
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: INBOUND_OPEN_POST_PATHS
              optional: true
        - name: CLIENT_AUTH
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: CLIENT_AUTH
              optional: true
        - name: ALLOWED_AUDIENCES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: ALLOWED_AUDIENCES
              optional: true
        - name: TARGET_AUDIENCE
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TARGET_AUDIENCE
              optional: true
        - name: TARGET_SCOPES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TARGET_SCOPES
              optional: true
        - name: ROUTES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: ROUTES
              optional: true
        - name: OUTBOUND_TASK_MINUTES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: OUTBOUND_TASK_MINUTES
              optional: true
        - name: PLAIN_TCP
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: PLAIN_TCP
              optional: true
        - name: OTEL_EXPORTER_OTLP_ENDPOINT
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: OTEL_EXPORTER_OTLP_ENDPOINT
              optional: true
        - name: OTEL_EXPORTER_OTLP_PROTOCOL
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: OTEL_EXPORTER_OTLP_PROTOCOL
              optional: true
        - name: OTEL_TRACES_SAMPLER
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: OTEL_TRACES_SAMPLER
              optional: true
        - name: OTEL_TRACES_SAMPLER_ARG
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: OTEL_TRACES_SAMPLER_ARG
              optional: true
        - name: TRACE_MAX_SPANS_PER_SECOND
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TRACE_MAX_SPANS_PER_SECOND
              optional: true
        - name: TRACE_JOIN_BY_TOKEN
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TRACE_JOIN_BY_TOKEN
              optional: true
        - name: AUDIT_LINES
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: AUDIT_LINES
              optional: true
        - name: AUDIT_LINES_PER_SECOND
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: AUDIT_LINES_PER_SECOND
              optional: true
        - name: AUDIT_USER
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: AUDIT_USER
              optional: true
        - name: TRACE_PLATFORM_ENDPOINT
          valueFrom:
            configMapKeyRef:
              name: rossoctl-authbridge-config
              key: TRACE_PLATFORM_ENDPOINT
              optional: true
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
