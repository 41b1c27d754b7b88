# Three nodes that vote. docs/operations/containers.md#kubernetes says how to start, change and grow them.
apiVersion: v1
kind: ConfigMap
metadata:
  name: folio
  labels: { app.kubernetes.io/name: folio }
data:
  # Every variable of docs/configuration.md may stand here; nodes read it when they start.
  PEERS: 1=folio-1.folio-peers:7070,2=folio-2.folio-peers:7070,3=folio-3.folio-peers:7070
  LOG_LEVEL: info
  # Services route callers to a stopping pod for a moment longer.
  SHUTDOWN_DRAIN_MS: "5000"
---
# How the nodes find each other, before they are ready, too.
apiVersion: v1
kind: Service
metadata:
  name: folio-peers
  labels: { app.kubernetes.io/name: folio }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: folio, app.kubernetes.io/component: voter }
  ports:
    - { name: peer, port: 7070, targetPort: peer }
---
# What callers use: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: folio
  labels: { app.kubernetes.io/name: folio }
spec:
  selector: { app.kubernetes.io/name: folio }
  ports:
    - { name: http, port: 8080, targetPort: http }
    - { name: grpc, port: 9090, targetPort: grpc, appProtocol: kubernetes.io/h2c }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: folio
  labels: { app.kubernetes.io/name: folio }
spec:
  serviceName: folio-peers
  replicas: 3
  # The first start needs all of them at once.
  podManagementPolicy: Parallel
  # folio-1 is node 1: ids begin with 1.
  ordinals: { start: 1 }
  selector:
    matchLabels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: voter }
  template:
    metadata:
      labels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: voter }
    spec:
      # Longer than a node takes to hand leadership over, drain and close.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      automountServiceAccountToken: false
      # Two nodes on one machine are lost with it.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: voter }
      containers:
        - name: folio
          image: folio:local
          envFrom:
            - configMapRef: { name: folio }
            # API_KEYS and ADMIN_API_KEYS.
            - secretRef: { name: folio, optional: true }
          env:
            # Required, so that open access is a choice: "" lets any client draw.
            - name: API_KEYS
              valueFrom: { secretKeyRef: { name: folio, key: API_KEYS } }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: ADVERTISE_ADDRESS
              value: $(POD_NAME).folio-peers
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: peer, containerPort: 7070 }
          # A node that copies much data, or reads a long log, is alive all the while.
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 3, failureThreshold: 2 }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Where a node meets its front processes (FRONT_PROCESSES).
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
---
# Machines are emptied one node at a time: two of three must stay.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: folio
  labels: { app.kubernetes.io/name: folio }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: voter }
---
# Without TLS, the peer port gives full control, so only nodes may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: folio
  labels: { app.kubernetes.io/name: folio }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: folio }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: http }, { port: grpc }]
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: folio }
