apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    rossoctl.io/skills: '["refunds"]'
  labels:
    app.kubernetes.io/name: refunds
    protocol.rossoctl.io/a2a: ""
  name: refunds
  namespace: support
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: refunds
  template:
    metadata:
      labels:
        app.kubernetes.io/name: refunds
        protocol.rossoctl.io/a2a: ""
    spec:
      automountServiceAccountToken: false
      containers:
        - env:
            - name: PORT
              value: "8080"
            - name: MODEL
              value: small
          envFrom:
            - secretRef:
                name: model-credentials
          image: registry.example/support/refunds:1.0.0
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
              cpu: 50m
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
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: refunds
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
    rossoctl.io/skills: '["diagnose","summarize","page"]'
  labels:
    app.kubernetes.io/name: incidents
    protocol.rossoctl.io/a2a: ""
  name: incidents
  namespace: operations
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: incidents
  template:
    metadata:
      labels:
        app.kubernetes.io/name: incidents
        protocol.rossoctl.io/a2a: ""
    spec:
      automountServiceAccountToken: false
      containers:
        - env:
            - name: PORT
              value: "8080"
            - name: MODEL
              value: large
          envFrom:
            - secretRef:
                name: model-credentials
          image: registry.example/operations/incidents:1.0.0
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
              memory: 2Gi
            requests:
              cpu: 50m
              memory: 2Gi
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
      serviceAccountName: incidents
      volumes:
        - emptyDir: {}
          name: tmp
      schedulingGates:
        - name: rossoctl.io/protection
