# Lets regdns watch only the namespace this is applied to. Use it instead of the ClusterRole and ClusterRoleBinding in
# regdns.yaml, and pass the namespace with --catalog-kubernetes-namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: regdns}
rules:
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [services, pods]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: regdns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: regdns}
subjects:
- {kind: ServiceAccount, name: regdns, namespace: regdns}
