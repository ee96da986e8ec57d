apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: weather
  namespace: team1
spec:
  type: agent
  targetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: weather
  mtlsMode: strict
  skills:
    - forecast
    - history
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  annotations:
    rossoctl.io/skills: '["forecast","history"]'
  labels:
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
    protocol.rossoctl.io/mcp: ""
    team: weather
  name: weather
  namespace: team1
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: weather
  serviceName: weather
  template:
    metadata:
      labels:
        app.kubernetes.io/name: weather
        protocol.rossoctl.io/a2a: ""
        protocol.rossoctl.io/mcp: ""
        team: weather
    spec:
      automountServiceAccountToken: false
      containers:
        - args:
            - -m
            - agent
          command:
            - python
          env:
            - name: PORT
              value: "9000"
            - name: MODEL
              value: small
          envFrom:
            - secretRef:
                name: model-key
          image: example.test/weather:1
          imagePullPolicy: Always
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          name: agent
          ports:
            - containerPort: 9000
              name: a2a
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /healthz
              port: a2a
            periodSeconds: 10
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: "1"
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: false
          startupProbe:
            failureThreshold: 60
            httpGet:
              path: /healthz
              port: a2a
            periodSeconds: 2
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
      serviceAccountName: shared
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
    app.kubernetes.io/name: weather
    protocol.rossoctl.io/a2a: ""
    protocol.rossoctl.io/mcp: ""
    team: weather
  name: weather
  namespace: team1
spec:
  ports:
    - appProtocol: http
      name: a2a
      port: 9000
      protocol: TCP
      targetPort: a2a
  selector:
    app.kubernetes.io/name: weather
---
apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentCard
metadata:
  name: weather-statefulset-card
  namespace: team1
spec:
  targetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: weather
  syncPeriod: 1m
  identityBinding:
    scope: workload
