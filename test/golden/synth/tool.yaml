apiVersion: v1
kind: ServiceAccount
metadata:
  name: search
automountServiceAccountToken: false
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: search
spec:
  type: tool
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: search
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/name: search
  name: search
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
              value: "8080"
          image: example.test/search:1
          imagePullPolicy: IfNotPresent
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: agent
          ports:
            - containerPort: 8080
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
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: search
      volumes:
        - emptyDir: {}
          name: tmp
      schedulingGates:
        - name: rossoctl.io/protection
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/name: search
  name: search
spec:
  ports:
    - appProtocol: http
      name: http
      port: 8080
      protocol: TCP
      targetPort: http
  selector:
    app.kubernetes.io/name: search
