apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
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
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-keycloak
subjects:
  - kind: ServiceAccount
    name: rossoctl-keycloak
    namespace: rossoctl-system
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
spec:
  accessModes:
    - ReadWriteOnce
  resources:
    requests:
      storage: 1Gi
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
spec:
  progressDeadlineSeconds: 1800
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: keycloak
      app.kubernetes.io/name: rossoctl-keycloak
  strategy:
    type: Recreate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: keycloak
      labels:
        app.kubernetes.io/component: keycloak
        app.kubernetes.io/name: rossoctl-keycloak
        app.kubernetes.io/part-of: rossoctl
        rossoctl.io/keycloak: development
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
            - name: JAVA_OPTS_APPEND
              value: -XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC -XX:MetaspaceSize=192m
            - name: KC_BOOTSTRAP_ADMIN_CLIENT_ID
              value: rossoctl-realm-setup
            - name: KC_HEALTH_ENABLED
              value: "true"
            - name: KC_HTTP_MANAGEMENT_SCHEME
              value: http
            - name: KC_DB
              value: dev-file
            - name: KC_CACHE
              value: local
            - name: KC_HTTP_ENABLED
              value: "true"
            - name: KC_HOSTNAME_STRICT
              value: "false"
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
            - containerPort: 8080
              name: http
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
            - mountPath: /opt/keycloak/data/h2
              name: database
        - args:
            - keycloak-pod
            - realm
          env:
            - name: ROSSOCTL_REALM_SETUP
              value: '{"form":"development","url":"http://rossoctl-keycloak.rossoctl-system.svc:8080","realm":"rossoctl","ca":"","operator":"rossoctl-operator","caller":true}'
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
          volumeMounts:
            - mountPath: /opt/keycloak/data/h2
              name: database
      enableServiceLinks: false
      initContainers:
        - args:
            - keycloak-pod
            - init
          env:
            - name: ROSSOCTL_REALM_SETUP
              value: '{"form":"development","url":"http://rossoctl-keycloak.rossoctl-system.svc:8080","realm":"rossoctl","ca":"","operator":"rossoctl-operator","caller":true}'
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
          volumeMounts:
            - mountPath: /opt/keycloak/data/h2
              name: database
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 1000
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: rossoctl-keycloak
      volumes:
        - name: database
          persistentVolumeClaim:
            claimName: rossoctl-keycloak
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-keycloak
  namespace: rossoctl-system
spec:
  ports:
    - name: http
      port: 8080
      protocol: TCP
      targetPort: http
  selector:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-caller
  namespace: rossoctl-system
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: keycloak
    app.kubernetes.io/name: rossoctl-keycloak
    app.kubernetes.io/part-of: rossoctl
    rossoctl.io/keycloak: development
  name: rossoctl-caller
  namespace: rossoctl-system
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-caller
    resources:
      - serviceaccounts/token
    verbs:
      - create
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-platform-config
      - rossoctl-feature-gates
      - rossoctl-keycloak-status
    resources:
      - configmaps
    verbs:
      - get
  - apiGroups:
      - apps
    resourceNames:
      - rossoctl-keycloak
    resources:
      - deployments
    verbs:
      - get
