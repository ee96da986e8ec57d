apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    rossoctl.io/defaults: "true"
  name: rossoctl-defaults
  namespace: atlas
data:
  config.yaml: |
    mtls:
      mode: strict
    spiffe:
      trustDomain: atlas.example
    identity:
      realm: atlas
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: agent-developer
  namespace: atlas
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentcards
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rossoctl-fleet-team
  namespace: atlas
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-fleet-viewer
    resources:
      - serviceaccounts/token
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-viewer-all
  namespace: atlas
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - list
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes/activity
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rossoctl-fleet-viewer
  namespace: atlas
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - list
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes/activity
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: agent-developers
  namespace: atlas
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: agent-developer
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: atlas-developers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: developers
  namespace: atlas
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: edit
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: atlas-developers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-viewer-all
  namespace: atlas
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-fleet-viewer-all
subjects:
  - kind: ServiceAccount
    name: rossoctl-fleet-viewer
    namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rossoctl-fleet-viewer
  namespace: atlas
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-fleet-viewer
subjects:
  - kind: ServiceAccount
    name: rossoctl-fleet-viewer
    namespace: atlas
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rossoctl-fleet-viewer
  namespace: atlas
automountServiceAccountToken: false
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenant-defaults
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: (object != null && "rossoctl.io/defaults" in dyn(object).?metadata.?labels.orValue({})) || (oldObject != null && "rossoctl.io/defaults" in dyn(oldObject).?metadata.?labels.orValue({}))
      name: concerns-the-platform
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - atlas
            - borealis
            - cumulus
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - configmaps
        scope: Namespaced
  validations:
    - expression: authorizer.group("").resource("namespaces").name(request.namespace).check("delete").allowed()
      message: "ConfigMaps labelled rossoctl.io/defaults are the platform team’s in a tenant’s namespace: ask them, or leave the label out"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenant-identity
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: oldObject == null || object.spec != oldObject.spec
      name: concerns-the-platform
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - atlas
            - borealis
            - cumulus
    resourceRules:
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - agentruntimes
        scope: Namespaced
  validations:
    - expression: "!object.spec.?identity.?spiffe.hasValue()"
      message: "spec.identity.spiffe: a tenant’s trust domain is the platform team’s choice: leave it out"
      reason: Forbidden
    - expression: "!object.spec.?identity.?clientRegistration.hasValue()"
      message: "spec.identity.clientRegistration: where a tenant’s agents are registered is the platform team’s choice: leave it out"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenant-pods
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: "true"
      name: concerns-the-platform
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - atlas
            - borealis
            - cumulus
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - pods
          - pods/ephemeralcontainers
          - replicationcontrollers
        scope: Namespaced
      - apiGroups:
          - apps
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - deployments
          - statefulsets
          - daemonsets
          - replicasets
        scope: Namespaced
      - apiGroups:
          - batch
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - jobs
          - cronjobs
        scope: Namespaced
  validations:
    - expression: "[variables.pod].all(p, !p.?hostNetwork.orValue(false))"
      message: "hostNetwork: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ".hostNetwork: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: "[variables.pod].all(p, !p.?hostPID.orValue(false))"
      message: "hostPID: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ".hostPID: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: "[variables.pod].all(p, !p.?hostIPC.orValue(false))"
      message: "hostIPC: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ".hostIPC: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: "[variables.pod].all(p, p.?volumes.orValue([]).all(v, !has(v.hostPath)))"
      message: "volumes.hostPath: a tenant’s pods may not access the node or preempt other pods: use an emptyDir or a PersistentVolumeClaim"
      messageExpression: 'variables.at + ".volumes.hostPath: a tenant’s pods may not access the node or preempt other pods: use an emptyDir or a PersistentVolumeClaim"'
      reason: Forbidden
    - expression: "[variables.pod].all(p, !has(p.nodeName) || has(variables.before.nodeName))"
      message: "nodeName: a tenant’s pods may not access the node or preempt other pods: leave it to the scheduler, or use nodeSelector"
      messageExpression: 'variables.at + ".nodeName: a tenant’s pods may not access the node or preempt other pods: leave it to the scheduler, or use nodeSelector"'
      reason: Forbidden
    - expression: '[variables.pod].all(p, p.?priorityClassName.orValue("") in [""])'
      message: "priorityClassName: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ".priorityClassName: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: '[variables.pod].all(p, p.?securityContext.?sysctls.orValue([]).all(s, s.name in ["kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.ip_local_reserved_ports", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_rmem", "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem"]))'
      message: "securityContext.sysctls: a tenant’s pods may not access the node or preempt other pods: use only the sysctls that Kubernetes lists as safe"
      messageExpression: 'variables.at + ".securityContext.sysctls: a tenant’s pods may not access the node or preempt other pods: use only the sysctls that Kubernetes lists as safe"'
      reason: Forbidden
    - expression: ([variables.pod] + variables.containers).map(each, dyn(each.?securityContext.orValue({}))).all(s, !s.?windowsOptions.?hostProcess.orValue(false))
      message: "securityContext.windowsOptions.hostProcess: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + " or a container of it, securityContext.windowsOptions.hostProcess: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: ([variables.pod] + variables.containers).map(each, dyn(each.?securityContext.orValue({}))).all(s, s.?seccompProfile.?type.orValue("") != "Unconfined")
      message: "securityContext.seccompProfile.type: a tenant’s pods may not access the node or preempt other pods: write RuntimeDefault"
      messageExpression: 'variables.at + " or a container of it, securityContext.seccompProfile.type: a tenant’s pods may not access the node or preempt other pods: write RuntimeDefault"'
      reason: Forbidden
    - expression: ([variables.pod] + variables.containers).map(each, dyn(each.?securityContext.orValue({}))).all(s, s.?appArmorProfile.?type.orValue("") != "Unconfined")
      message: "securityContext.appArmorProfile.type: a tenant’s pods may not access the node or preempt other pods: write RuntimeDefault"
      messageExpression: 'variables.at + " or a container of it, securityContext.appArmorProfile.type: a tenant’s pods may not access the node or preempt other pods: write RuntimeDefault"'
      reason: Forbidden
    - expression: ([variables.pod] + variables.containers).map(each, dyn(each.?securityContext.orValue({}))).all(s, s.?seLinuxOptions.?type.orValue("") in ["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"] && s.?seLinuxOptions.?user.orValue("") == "" && s.?seLinuxOptions.?role.orValue("") == "")
      message: "securityContext.seLinuxOptions: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + " or a container of it, securityContext.seLinuxOptions: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: variables.containers.all(c, !c.?securityContext.?privileged.orValue(false))
      message: "securityContext.privileged: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ", container " + variables.containers.filter(c, !(!c.?securityContext.?privileged.orValue(false))).map(c, string(c.name)).join(", ") + ", securityContext.privileged: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: variables.containers.all(c, c.?securityContext.?capabilities.?add.orValue([]).all(a, a in ["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"] || (a in ["NET_ADMIN", "NET_RAW"] && c.name == "proxy-init" && c.image == "registry.example/platform/rossoctl-sidecar:0.1.0" && c.all(key, key in ["name", "image", "imagePullPolicy", "args", "env", "resources", "securityContext", "volumeMounts", "terminationMessagePath", "terminationMessagePolicy"]) && c.?args.orValue([]) == ["proxy-init"] && c.?env.orValue([]).all(e, e.name in ["PROXY_PORT", "INBOUND_PROXY_PORT", "ADMIN_PORT", "HEALTH_PORT", "PROXY_UID", "OUTBOUND_PORTS_EXCLUDE", "INBOUND_PORTS_EXCLUDE"]) && c.?volumeMounts.orValue([]).all(m, m.mountPath == "/run" || m.mountPath.matches("^/var/run/secrets/[a-z.]+/serviceaccount$")))))
      message: 'securityContext.capabilities.add: a tenant’s pods may not access the node or preempt other pods: leave out what Pod Security "baseline" does not allow'
      messageExpression: 'variables.at + ", container " + variables.containers.filter(c, !(c.?securityContext.?capabilities.?add.orValue([]).all(a, a in ["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"] || (a in ["NET_ADMIN", "NET_RAW"] && c.name == "proxy-init" && c.image == "registry.example/platform/rossoctl-sidecar:0.1.0" && c.all(key, key in ["name", "image", "imagePullPolicy", "args", "env", "resources", "securityContext", "volumeMounts", "terminationMessagePath", "terminationMessagePolicy"]) && c.?args.orValue([]) == ["proxy-init"] && c.?env.orValue([]).all(e, e.name in ["PROXY_PORT", "INBOUND_PROXY_PORT", "ADMIN_PORT", "HEALTH_PORT", "PROXY_UID", "OUTBOUND_PORTS_EXCLUDE", "INBOUND_PORTS_EXCLUDE"]) && c.?volumeMounts.orValue([]).all(m, m.mountPath == "/run" || m.mountPath.matches("^/var/run/secrets/[a-z.]+/serviceaccount$")))))).map(c, string(c.name)).join(", ") + ", securityContext.capabilities.add: a tenant’s pods may not access the node or preempt other pods: leave out what Pod Security \"baseline\" does not allow"'
      reason: Forbidden
    - expression: variables.containers.all(c, c.?securityContext.?procMount.orValue("Default") == "Default")
      message: "securityContext.procMount: a tenant’s pods may not access the node or preempt other pods: leave it out"
      messageExpression: 'variables.at + ", container " + variables.containers.filter(c, !(c.?securityContext.?procMount.orValue("Default") == "Default")).map(c, string(c.name)).join(", ") + ", securityContext.procMount: a tenant’s pods may not access the node or preempt other pods: leave it out"'
      reason: Forbidden
    - expression: variables.containers.all(c, c.?ports.orValue([]).all(p, p.?hostPort.orValue(0) == 0))
      message: "ports.hostPort: a tenant’s pods may not access the node or preempt other pods: leave it out: a Service reaches the pod"
      messageExpression: 'variables.at + ", container " + variables.containers.filter(c, !(c.?ports.orValue([]).all(p, p.?hostPort.orValue(0) == 0))).map(c, string(c.name)).join(", ") + ", ports.hostPort: a tenant’s pods may not access the node or preempt other pods: leave it out: a Service reaches the pod"'
      reason: Forbidden
    - expression: variables.containers.all(c, [c.?livenessProbe, c.?readinessProbe, c.?startupProbe, c.?lifecycle.?postStart, c.?lifecycle.?preStop].all(h, h.?httpGet.?host.orValue("") == "" && h.?tcpSocket.?host.orValue("") == ""))
      message: "host of a probe or hook: a tenant’s pods may not access the node or preempt other pods: leave it out: the kubelet uses the pod’s own address"
      messageExpression: 'variables.at + ", container " + variables.containers.filter(c, !([c.?livenessProbe, c.?readinessProbe, c.?startupProbe, c.?lifecycle.?postStart, c.?lifecycle.?preStop].all(h, h.?httpGet.?host.orValue("") == "" && h.?tcpSocket.?host.orValue("") == ""))).map(c, string(c.name)).join(", ") + ", host of a probe or hook: a tenant’s pods may not access the node or preempt other pods: leave it out: the kubelet uses the pod’s own address"'
      reason: Forbidden
  variables:
    - expression: 'request.kind.kind == "Pod" ? "spec" : request.kind.kind == "CronJob" ? "spec.jobTemplate.spec.template.spec" : "spec.template.spec"'
      name: at
    - expression: 'request.kind.kind == "Pod" ? dyn(object).?spec.orValue({}) : request.kind.kind == "CronJob" ? dyn(object).?spec.?jobTemplate.?spec.?template.?spec.orValue({}) : dyn(object).?spec.?template.?spec.orValue({})'
      name: now
    - expression: 'oldObject == null ? dyn({}) : dyn(request.kind.kind == "Pod" ? dyn(oldObject).?spec.orValue({}) : request.kind.kind == "CronJob" ? dyn(oldObject).?spec.?jobTemplate.?spec.?template.?spec.orValue({}) : dyn(oldObject).?spec.?template.?spec.orValue({}))'
      name: before
    - expression: "variables.now == variables.before ? dyn({}) : dyn(variables.now)"
      name: pod
    - expression: variables.pod.?containers.orValue([]) + variables.pod.?initContainers.orValue([]) + variables.pod.?ephemeralContainers.orValue([])
      name: containers
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenant-services
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: oldObject == null || object.spec != oldObject.spec
      name: concerns-the-platform
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - atlas
            - borealis
            - cumulus
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - services
        scope: Namespaced
  validations:
    - expression: object.spec.?type.orValue("ClusterIP") == "ClusterIP"
      message: "spec.type: only the platform team may create NodePort, LoadBalancer and ExternalName Services: use ClusterIP"
      reason: Forbidden
    - expression: object.spec.?externalIPs.orValue([]).size() == 0
      message: "spec.externalIPs: this would intercept traffic to the owner of that address: leave it out"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenant-settings
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: '(object != null ? object : oldObject).metadata.name == "rossoctl-authbridge-config"'
      name: concerns-the-platform
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values:
            - atlas
            - borealis
            - cumulus
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - configmaps
        scope: Namespaced
  validations:
    - expression: request.userInfo.username == "system:serviceaccount:rossoctl-system:rossoctl-operator" || authorizer.group("").resource("namespaces").name(request.namespace).check("delete").allowed()
      message: "the ConfigMap rossoctl-authbridge-config is the operator’s: it holds the settings of the injected sidecars; choose another name"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenant-defaults
spec:
  policyName: tenant-defaults
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenant-identity
spec:
  policyName: tenant-identity
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenant-pods
spec:
  policyName: tenant-pods
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenant-services
spec:
  policyName: tenant-services
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: tenant-settings
spec:
  policyName: tenant-settings
  validationActions:
    - Deny
---
apiVersion: v1
kind: LimitRange
metadata:
  name: container-defaults
  namespace: atlas
spec:
  limits:
    - default:
        memory: 256Mi
      defaultRequest:
        cpu: 50m
        memory: 128Mi
      type: Container
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: quota
  namespace: atlas
spec:
  hard:
    limits.memory: 40Gi
    pods: "100"
    requests.cpu: "20"
    requests.memory: 40Gi
