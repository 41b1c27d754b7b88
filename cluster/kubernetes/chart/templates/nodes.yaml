{{- /* All pods of a StatefulSet have the same volumes. So that no node sees another one's key, this hands it its own, and renewed ones. */}}
{{- define "certificate" }}
          image: {{ .Values.image }}
          env:
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
          resources:
            requests: { cpu: 5m, memory: 16Mi }
            limits: { memory: 64Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: certificates, mountPath: /certificates, readOnly: true }
            - { name: tls, mountPath: /tls }
{{- end }}
{{- /* HTTPS probes accept any certificate. */}}
{{- $scheme := "" }}
{{- if index .Values.settings "TLS_DIR" }}{{ $scheme = ", scheme: HTTPS" }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
data:
  # Every variable of docs/configuration.md may stand here; nodes read it when they start.
  PEERS: {{ range $place, $id := .Values.voters }}{{ if $place }},{{ end }}{{ $id }}={{ $.Release.Name }}-{{ $id }}.{{ $.Release.Name }}-peers:7070{{ end }}
{{- range $name, $value := .Values.settings }}
  {{- /* Numbers are floats here: a million would become 1e+06. */}}
  {{ $name }}: {{ if eq (printf "%T" $value) "float64" }}"{{ printf "%.0f" $value }}"{{ else }}{{ printf "%v" $value | printf "%q" }}{{ end }}
{{- end }}
---
# How the nodes find each other, before they are ready, too.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: voter }
  ports:
    - { name: peer, port: 7070, targetPort: peer }
---
# What callers use: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  selector: { app.kubernetes.io/name: {{ .Release.Name }} }
  ports:
    - { name: http, port: 8080, targetPort: http }
    - { name: grpc, port: 9090, targetPort: grpc, appProtocol: {{ if $scheme }}https{{ else }}kubernetes.io/h2c{{ end }} }
{{- range $name, $port := .Values.settings }}
{{- if and $port (eq $name "USERS_PORT" "ORDERS_PORT" "AUDIT_LOGS_PORT" "INVENTORY_PORT") }}
    - { name: port-{{ $port }}, port: {{ $port }} }
{{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ len .Values.voters }}
  # The first start needs all of them at once.
  podManagementPolicy: Parallel
  # folio-1 is node 1: ids begin with 1.
  ordinals: { start: 1 }
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: voter }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: voter }
      # Nodes read the ConfigMap at startup, so this checksum triggers a rolling restart when it changes.
      annotations: { checksum/config: {{ printf "%v %v" .Values.voters .Values.settings | sha256sum }} }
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
                  matchLabels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: voter }
{{- if .Values.tls }}
      initContainers:
        - name: first-certificate
{{- template "certificate" . }}
          command: [sh, -c, "cp -Lu /certificates/node-$NODE_ID/* /tls/"]
{{- end }}
      containers:
        - name: folio
          image: {{ .Values.image }}
          envFrom:
            - configMapRef: { name: {{ .Release.Name }} }
            # API_KEYS and ADMIN_API_KEYS.
            - secretRef: { name: {{ .Release.Name }}, optional: true }
          env:
            # Required, so that open access is a choice: "" lets any client draw.
            - name: API_KEYS
              valueFrom: { secretKeyRef: { name: {{ .Release.Name }}, key: API_KEYS } }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: ADVERTISE_ADDRESS
              value: $(POD_NAME).{{ .Release.Name }}-peers
{{- if .Values.tls }}
            - { name: PEER_TLS_DIR, value: /tls }
{{- end }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: peer, containerPort: 7070 }
          # A node that copies much data, or reads a long log, is alive all the while.
          startupProbe: { httpGet: { path: /livez, port: http{{ $scheme }} }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /livez, port: http{{ $scheme }} }, periodSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: http{{ $scheme }} }, periodSeconds: 3, failureThreshold: 2 }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: {{ .Values.memory }} }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Where a node meets its front processes (FRONT_PROCESSES).
            - { name: tmp, mountPath: /tmp }
{{- if .Values.tls }}
            - { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- if .Values.tls }}
        - name: certificate
{{- template "certificate" . }}
          command: [sh, -c, "trap 'exit 0' TERM; while sleep 20 & wait $!; do cp -Lu /certificates/node-$NODE_ID/* /tls/; done"]
{{- end }}
      volumes:
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
{{- if .Values.tls }}
        - { name: tls, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
        - name: certificates
          projected:
            sources:
{{- range .Values.voters }}
              - secret:
                  name: {{ $.Release.Name }}-node-{{ . }}
                  items:
                    - { key: ca.crt, path: node-{{ . }}/ca.crt }
                    - { key: tls.crt, path: node-{{ . }}/tls.crt }
                    - { key: tls.key, path: node-{{ . }}/tls.key }
{{- end }}
{{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage }} } }
---
# Machines are emptied one node at a time: two of three must stay.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: voter }
---
# Without TLS, the peer port gives full control, so only nodes may reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }} }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: http }, { port: grpc }]
{{- range $name, $port := .Values.settings }}
{{- if and $port (eq $name "USERS_PORT" "ORDERS_PORT" "AUDIT_LOGS_PORT" "INVENTORY_PORT") }}
    - ports: [{ port: {{ $port }} }]
{{- end }}
{{- end }}
    - ports: [{ port: peer }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: {{ .Release.Name }} }
