apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-keycloak-admin
    resources:
      - secrets
    verbs:
      - get
      - create
      - patch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-keycloak-status
    resources:
      - configmaps
    verbs:
      - create
      - patch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-keycloak
    resources:
      - serviceaccounts/token
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-keycloak
subjects:
  - kind: ServiceAccount
    name: rossoctl-keycloak
    namespace: blue
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
spec:
  progressDeadlineSeconds: 1800
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: keycloak
      app.kubernetes.io/name: rossoctl-keycloak
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: keycloak
      labels:
        app.kubernetes.io/component: keycloak
        app.kubernetes.io/name: rossoctl-keycloak
        app.kubernetes.io/part-of: rossoctl
        rossoctl.io/instance: blue
        rossoctl.io/keycloak: production
    spec:
      containers:
        - args:
            - start
          env:
            - name: KC_BOOTSTRAP_ADMIN_USERNAME
              valueFrom:
                secretKeyRef:
                  key: username
                  name: rossoctl-keycloak-admin
            - name: KC_BOOTSTRAP_ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: rossoctl-keycloak-admin
            - name: KC_BOOTSTRAP_ADMIN_CLIENT_SECRET
              valueFrom:
                secretKeyRef:
                  key: client-secret
                  name: rossoctl-keycloak-admin
            - name: KC_DB_URL_HOST
              valueFrom:
                secretKeyRef:
                  key: host
                  name: database
            - name: KC_DB_URL_PORT
              valueFrom:
                secretKeyRef:
                  key: port
                  name: database
            - name: KC_DB_URL_DATABASE
              valueFrom:
                secretKeyRef:
                  key: dbname
                  name: database
            - name: KC_DB_USERNAME
              valueFrom:
                secretKeyRef:
                  key: username
                  name: database
            - name: KCRAW_DB_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: password
                  name: database
            - name: KC_BOOTSTRAP_ADMIN_CLIENT_ID
              value: rossoctl-realm-setup
            - name: KC_HEALTH_ENABLED
              value: "true"
            - name: KC_HTTP_MANAGEMENT_SCHEME
              value: http
            - name: KC_DB
              value: postgres
            - name: KC_METRICS_ENABLED
              value: "true"
            - name: KC_DB_URL_PROPERTIES
              value: ?sslmode=verify-full&sslrootcert=/etc/keycloak/database/ca.crt
            - name: KC_HOSTNAME
              value: https://login.example
            - name: KC_HTTPS_CERTIFICATE_FILE
              value: /etc/keycloak/tls/tls.crt
            - name: KC_HTTPS_CERTIFICATE_KEY_FILE
              value: /etc/keycloak/tls/tls.key
            - name: KC_PROXY_HEADERS
              value: xforwarded
            - name: KC_LOG_CONSOLE_FORMAT
              value: $$(HOME) %m
          image: quay.io/keycloak/keycloak:26.7.3
          livenessProbe:
            failureThreshold: 4
            httpGet:
              path: /keycloak-alive
              port: 8081
            periodSeconds: 5
            timeoutSeconds: 10
          name: keycloak
          ports:
            - containerPort: 8443
              name: https
              protocol: TCP
            - containerPort: 9000
              name: management
              protocol: TCP
          readinessProbe:
            failureThreshold: 5
            httpGet:
              path: /health/ready
              port: management
            periodSeconds: 2
            timeoutSeconds: 10
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: 250m
              memory: 768Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
          startupProbe:
            failureThreshold: 1800
            httpGet:
              path: /health/started
              port: management
            periodSeconds: 1
            timeoutSeconds: 10
          volumeMounts:
            - mountPath: /etc/keycloak/tls
              name: tls
              readOnly: true
            - mountPath: /etc/keycloak/database
              name: database-ca
              readOnly: true
        - args:
            - keycloak-pod
            - realm
          env:
            - name: ROSSOCTL_REALM_SETUP
              value: '{"form":"production","url":"https://login.example","realm":"rossoctl","ca":"","operator":"rossoctl-operator-blue","caller":false}'
          image: registry.example/team/rossoctl:VERSION
          imagePullPolicy: IfNotPresent
          name: realm
          ports:
            - containerPort: 8081
              name: realm-health
              protocol: TCP
          readinessProbe:
            httpGet:
              path: /readyz
              port: realm-health
            periodSeconds: 1
            timeoutSeconds: 10
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 10m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
      enableServiceLinks: false
      imagePullSecrets:
        - name: login
      initContainers:
        - args:
            - keycloak-pod
            - init
          env:
            - name: ROSSOCTL_REALM_SETUP
              value: '{"form":"production","url":"https://login.example","realm":"rossoctl","ca":"","operator":"rossoctl-operator-blue","caller":false}'
          image: registry.example/team/rossoctl:VERSION
          imagePullPolicy: IfNotPresent
          name: init
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 10m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          terminationMessagePolicy: FallbackToLogsOnError
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: rossoctl-keycloak
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: keycloak
              app.kubernetes.io/name: rossoctl-keycloak
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: keycloak
              app.kubernetes.io/name: rossoctl-keycloak
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: tls
          secret:
            secretName: tls
        - name: database-ca
          secret:
            items:
              - key: ca.crt
                path: ca.crt
            secretName: database-ca
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
spec:
  ports:
    - name: https
      port: 8443
      protocol: TCP
      targetPort: https
  selector:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/instance: blue
    rossoctl.io/keycloak: production
  name: rossoctl-keycloak
  namespace: blue
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: keycloak
      app.kubernetes.io/name: rossoctl-keycloak
  unhealthyPodEvictionPolicy: AlwaysAllow
