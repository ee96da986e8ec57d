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
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
  name: weather
  namespace: team1
spec:
  ports:
    - appProtocol: http
      name: a2a
      port: 8080
      protocol: TCP
      targetPort: a2a
  selector:
    app.kubernetes.io/name: weather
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
  identity:
    allowedAudiences:
      - weather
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
              value: "8080"
          envFrom:
            - secretRef:
                name: weather-model
          image: registry.example/weather:1.4.0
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
      enableServiceLinks: false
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
