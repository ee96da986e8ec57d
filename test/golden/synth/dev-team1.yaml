apiVersion: v1
kind: ServiceAccount
metadata:
  name: billing
  namespace: team1
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: search
  namespace: team1
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: weather
  namespace: team1
automountServiceAccountToken: false
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: billing
    protocol.rossoctl.io/a2a: ""
  name: billing
  namespace: team1
spec:
  ports:
    - appProtocol: http
      name: a2a
      port: 8080
      protocol: TCP
      targetPort: a2a
  selector:
    app.kubernetes.io/name: billing
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: search
  name: search
  namespace: team1
spec:
  ports:
    - appProtocol: http
      name: http
      port: 9000
      protocol: TCP
      targetPort: http
  selector:
    app.kubernetes.io/name: search
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
  name: weather
  namespace: team1
spec:
  ports:
    - appProtocol: http
      name: a2a
      port: 8000
      protocol: TCP
      targetPort: a2a
  selector:
    app.kubernetes.io/name: weather
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentCard
metadata:
  name: weather-deployment-card
  namespace: team1
spec:
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: weather
  syncPeriod: 1m
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: billing
  namespace: team1
spec:
  type: agent
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: billing
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: search
  namespace: team1
spec:
  type: tool
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: search
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: weather
  namespace: team1
spec:
  type: agent
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: weather
  skills:
    - forecast
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: billing
    protocol.rossoctl.io/a2a: ""
  name: billing
  namespace: team1
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: billing
  template:
    metadata:
      labels:
        app.kubernetes.io/name: billing
        protocol.rossoctl.io/a2a: ""
    spec:
      automountServiceAccountToken: false
      containers:
        - env:
            - name: PORT
              value: "8080"
          image: ghcr.io/example/billing-agent:2.0.1
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: agent
          ports:
            - containerPort: 8080
              name: a2a
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            periodSeconds: 10
            tcpSocket:
              port: a2a
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 200m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 60
            periodSeconds: 2
            tcpSocket:
              port: a2a
          volumeMounts:
            - mountPath: /tmp
              name: tmp
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: billing
      volumes:
        - emptyDir: {}
          name: tmp
      schedulingGates:
        - name: rossoctl.io/protection
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: search
  name: search
  namespace: team1
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: search
  template:
    metadata:
      labels:
        app.kubernetes.io/name: search
    spec:
      automountServiceAccountToken: false
      containers:
        - env:
            - name: PORT
              value: "9000"
          image: ghcr.io/example/search-tool:0.9.3
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: agent
          ports:
            - containerPort: 9000
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            periodSeconds: 10
            tcpSocket:
              port: http
            timeoutSeconds: 3
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 60
            periodSeconds: 2
            tcpSocket:
              port: http
          volumeMounts:
            - mountPath: /tmp
              name: tmp
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: search
      volumes:
        - emptyDir: {}
          name: tmp
      schedulingGates:
        - name: rossoctl.io/protection
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    rossoctl.io/skills: '["forecast"]'
  labels:
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
  name: weather
  namespace: team1
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: weather
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weather
        protocol.rossoctl.io/a2a: ""
    spec:
      automountServiceAccountToken: false
      containers:
        - env:
            - name: PORT
              value: "8000"
            - name: LOG_LEVEL
              value: info
          envFrom:
            - secretRef:
                name: weather-model
          image: ghcr.io/example/weather-agent:1.4.0
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: agent
          ports:
            - containerPort: 8000
              name: a2a
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            periodSeconds: 10
            tcpSocket:
              port: a2a
            timeoutSeconds: 3
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 60
            periodSeconds: 2
            tcpSocket:
              port: a2a
          volumeMounts:
            - mountPath: /tmp
              name: tmp
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: weather
      volumes:
        - emptyDir: {}
          name: tmp
      schedulingGates:
        - name: rossoctl.io/protection
