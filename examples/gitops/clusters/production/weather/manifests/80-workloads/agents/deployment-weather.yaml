apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    rossoctl.io/skills: '["forecast"]'
  labels:
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
  name: weather
  namespace: agents
spec:
  replicas: 3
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
          image: registry.example/weather@sha256:5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b5b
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
              memory: 256Mi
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
