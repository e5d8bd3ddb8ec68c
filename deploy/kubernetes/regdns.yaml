# A three-node regdns cluster that resolves the services of all namespaces. See docs/guides/kubernetes.md.
apiVersion: v1
kind: Namespace
metadata: {name: regdns}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: regdns, namespace: regdns}
---
# regdns needs only read access.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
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
kind: ClusterRoleBinding
metadata: {name: regdns}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: regdns}
subjects:
- {kind: ServiceAccount, name: regdns, namespace: regdns}
---
# The DNS address for clients.
apiVersion: v1
kind: Service
metadata: {name: regdns, namespace: regdns}
spec:
  selector: {app.kubernetes.io/name: regdns}
  ports:
  - {name: dns, port: 53, targetPort: dns, protocol: UDP}
  - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
---
# A headless service through which the nodes find each other, even before they are ready.
apiVersion: v1
kind: Service
metadata: {name: regdns-gossip, namespace: regdns}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: regdns}
  ports:
  - {name: gossip, port: 7946, protocol: TCP}
  - {name: gossip-udp, port: 7946, protocol: UDP}
---
# Draining machines evicts one pod at a time, so the others keep serving.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: regdns, namespace: regdns}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: regdns}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: regdns
  namespace: regdns
  labels: {app.kubernetes.io/name: regdns}
spec:
  replicas: 3
  serviceName: regdns-gossip
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: regdns}
  template:
    metadata:
      labels: {app.kubernetes.io/name: regdns}
    spec:
      serviceAccountName: regdns
      # Service links would set variables such as REGDNS_PORT, which regdns treats as misspelled settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Otherwise each mount would open the private files in the data directory to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: regdns}
      containers:
      - name: regdns
        image: regdns:latest
        # The default for the tag latest is Always, which ignores an image that was loaded onto the node.
        imagePullPolicy: IfNotPresent
        args:
        - serve
        - --catalog-kubernetes=in-cluster
        - --node=$(NAME)
        # [::] accepts IPv4 and IPv6.
        - --dns=[::]:5354
        - --forward=off
        # The HTTP API has no authentication here, so it listens on loopback only.
        - --http=127.0.0.1:8080
        - --etcd=off
        - --metrics=[::]:9102
        # The brackets are required for an IPv6 address and allowed around an IPv4 address.
        - --gossip=[$(ADDRESS)]:7946
        - --join-dns=regdns-gossip.regdns.svc.cluster.local
        # Cluster DNS can cache for 30 s that the name does not exist.
        - --join-timeout=40s
        - --gossip-key-file=/run/secrets/regdns/gossip.key
        - --lame-duck=5s
        env:
        - name: NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: ADDRESS
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        ports:
        - {name: dns, containerPort: 5354, protocol: UDP}
        - {name: dns-tcp, containerPort: 5354, protocol: TCP}
        - {name: metrics, containerPort: 9102, protocol: TCP}
        - {name: gossip, containerPort: 7946, protocol: TCP}
        - {name: gossip-udp, containerPort: 7946, protocol: UDP}
        readinessProbe:
          exec: {command: [regdns, ready]}
          periodSeconds: 5
          timeoutSeconds: 5
        # /metrics stops responding if the registry hangs.
        livenessProbe:
          httpGet: {path: /metrics, port: metrics}
          initialDelaySeconds: 30
          periodSeconds: 30
          timeoutSeconds: 10
        resources:
          requests: {cpu: 100m, memory: 64Mi}
          # regdns sizes its registry and caches from this limit, which fits about 200,000 small instances.
          limits: {memory: 512Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: gossip-key, mountPath: /run/secrets/regdns, readOnly: true}
        - {name: data, mountPath: /var/lib/regdns}
      volumes:
      - name: gossip-key
        secret: {secretName: regdns-gossip, defaultMode: 0440}
  # Registrations survive the loss of all pods at once, which no budget prevents. This needs a default storage class.
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 2Gi}
