# regdns as the cluster DNS server, in place of CoreDNS. See docs/guides/kubernetes-dns.md.
#
# The pods join the service kube-dns next to those of CoreDNS. When they are ready, stop CoreDNS:
#
#   kubectl apply -f cluster-dns.yaml
#   kubectl -n kube-system rollout status deployment regdns-cluster-dns
#   kubectl -n kube-system scale deployment coredns --replicas 0
#
# To go back, scale CoreDNS up and delete only the Deployment. "kubectl delete -f" would also delete the service.
apiVersion: v1
kind: ServiceAccount
metadata: {name: regdns-cluster-dns, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: regdns-cluster-dns}
rules:
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [services, namespaces]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: regdns-cluster-dns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: regdns-cluster-dns}
subjects:
- {kind: ServiceAccount, name: regdns-cluster-dns, namespace: kube-system}
---
# The same service as CoreDNS uses. An existing one retains its cluster IP.
apiVersion: v1
kind: Service
metadata:
  name: kube-dns
  namespace: kube-system
  labels: {k8s-app: kube-dns, kubernetes.io/cluster-service: "true"}
  annotations: {prometheus.io/port: "9153", prometheus.io/scrape: "true"}
spec:
  # If the cluster does not have this service yet, set the address from the kubelets' clusterDNS setting:
  # clusterIP: 10.96.0.10
  selector: {k8s-app: kube-dns}
  ports:
  - {name: dns, port: 53, targetPort: 53, protocol: UDP}
  - {name: dns-tcp, port: 53, targetPort: 53, protocol: TCP}
  - {name: metrics, port: 9153, targetPort: 9153, protocol: TCP}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: regdns-cluster-dns, namespace: kube-system}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: regdns-cluster-dns}
---
# The replicas are independent. Each watches the API server and stores nothing.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: regdns-cluster-dns
  namespace: kube-system
  labels: {app.kubernetes.io/name: regdns-cluster-dns}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: regdns-cluster-dns}
  template:
    metadata:
      labels: {app.kubernetes.io/name: regdns-cluster-dns, k8s-app: kube-dns}
    spec:
      serviceAccountName: regdns-cluster-dns
      priorityClassName: system-cluster-critical
      # The pod gets the node's resolvers in /etc/resolv.conf. With the default policy, regdns would forward to itself.
      dnsPolicy: Default
      # Service links would set variables for a service named regdns, which would look like misspelled settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node-role.kubernetes.io/control-plane, effect: NoSchedule}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: regdns-cluster-dns}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
        # Allows port 53 without capabilities, for IPv6 too. This applies only to the pod's network namespace.
        sysctls:
        - {name: net.ipv4.ip_unprivileged_port_start, value: "53"}
      containers:
      - name: regdns
        image: regdns:latest
        # The default for the tag latest is Always, which ignores an image that was loaded onto the node.
        imagePullPolicy: IfNotPresent
        args:
        - serve
        - --kubernetes-dns=cluster.local
        # [::] accepts IPv4 and IPv6.
        - --dns=[::]:53
        # The default is one thread for each core of the node.
        - --dns-threads=2
        - --forward=/etc/resolv.conf
        # Pods may have public addresses, especially with IPv6. If regdns is reachable from the internet, allow only
        # the cluster's networks, and replace the second flag with --rate-limit-exempt for those networks.
        - --allow-recursion=0.0.0.0/0,::/0
        - --amplification-limit=0
        # Forward single-label names too, as CoreDNS does.
        - --ndots=1
        # As in CoreDNS, a new external name resolves within 30 seconds even if a pod queried it too early.
        - --cache-max-negative-ttl=30s
        # The HTTP API has no authentication here, so it listens on loopback only. The readiness probe uses it.
        - --http=127.0.0.1:8080
        - --etcd=off
        - --metrics=[::]:9153
        # Continue serving after SIGTERM until every node has removed the pod from the service.
        - --lame-duck=5s
        env:
        # Skip the image's configuration file, which sets a data directory and --insecure.
        - {name: REGDNS_CONFIG, value: ""}
        ports:
        - {name: dns, containerPort: 53, protocol: UDP}
        - {name: dns-tcp, containerPort: 53, protocol: TCP}
        - {name: metrics, containerPort: 9153, protocol: TCP}
        # Ready once the services and EndpointSlices have been listed.
        readinessProbe:
          exec: {command: [regdns, ready]}
          periodSeconds: 5
          timeoutSeconds: 5
        # /metrics fails if the server hangs. It does not depend on the API server.
        livenessProbe:
          httpGet: {path: /metrics, port: metrics}
          initialDelaySeconds: 30
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 5
        resources:
          requests: {cpu: 100m, memory: 70Mi}
          # regdns sizes its caches from this limit. The index of Services and endpoints grows with the cluster.
          limits: {memory: 256Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
