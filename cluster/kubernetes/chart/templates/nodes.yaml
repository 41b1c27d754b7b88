{{- /* All pods of a StatefulSet have the same volumes. These containers copy a node's own key, so that it sees no other. */}}
{{- define "folio.certificate" }}
          {{- include "folio.container" . | nindent 10 }}
          env:
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
          resources:
            requests: { cpu: 5m, memory: 16Mi }
            limits: { memory: 64Mi }
          volumeMounts:
            - { name: certificates, mountPath: /certificates, readOnly: true }
            - { name: tls, mountPath: /tls }
{{- end }}
{{- /* The nodes would exit with the same complaint, but only once a rollout had stopped the first of them. */}}
{{- if not (include "folio.isOn" (list . "ALLOW_PLAIN_PEERS")) }}
{{- $risk := "any pod that reaches the peer port could join the cluster, and read and draw without a key. The chart's NetworkPolicy only admits nodes, but not every network enforces it" }}
{{- $permit := "set settings.ALLOW_PLAIN_PEERS=true if yours does: see docs/operations/containers.md#kubernetes" }}
{{- if not .Values.tls }}{{ fail (printf "tls is false, so %s. Set tls=true, or %s" $risk $permit) }}{{ end }}
{{- if include "folio.isOn" (list . "TLS_OPTIONAL") }}{{ fail (printf "settings.TLS_OPTIONAL is true, so %s. Remove that setting, or %s" $risk $permit) }}{{ end }}
{{- end }}
{{- /* Only a new cluster needs a time zone. Argo CD renders every sync as an installation, but without `lookup`, so members.yaml checks its first sync. */}}
{{- if and .Release.IsInstall (not .Values.settings.TIME_ZONE) (not (include "folio.restore" . | fromJson)) (not (.Values.restore | default dict).preview) }}
{{- $claims := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
{{- $isNew := not (empty $claims) }}
{{- range $claims.items }}
{{- if regexMatch (printf "^data-%s-[0-9]$" $.Release.Name) .metadata.name }}{{ $isNew = false }}{{ end }}
{{- end }}
{{- if $isNew }}{{ fail (include "folio.missingZone" .) }}{{ end }}
{{- end }}
{{- /* Kubernetes can't change the size in a StatefulSet, and its own error doesn't say what to do. */}}
{{- range dig "spec" "volumeClaimTemplates" list (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) }}
{{- $size := .spec.resources.requests.storage }}
{{- if and (ne $size (toString $.Values.storage)) (eq (regexFind "[A-Za-z]*$" $size) (regexFind "[A-Za-z]*$" (toString $.Values.storage))) }}
{{- fail (printf "storage is %v, but the StatefulSet has %s. Enlarge each volume with `kubectl edit pvc data-%[3]s-1`, run `kubectl delete statefulset %[3]s --cascade=orphan`, which leaves the pods running, and upgrade again" $.Values.storage $size $.Release.Name) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
data:
  # Any variable of docs/configuration.md. Nodes read it when they start.
  # The nodes in PEERS create the cluster, unless they find one, here or at OTHER_PEERS.
  {{- if not .Values.settings.PEERS }}
  PEERS: {{ include "folio.peers" . }}
  {{- end }}
  {{- include "folio.settings" . | nindent 2 }}
{{- if .Values.sequences }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-sequences
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
data:
  sequences.yaml: {{ toJson .Values.sequences }}
{{- end }}
---
# How the nodes find each other, even before they are ready.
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
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  selector: { app.kubernetes.io/name: {{ .Release.Name }} }
  ports:
    - { name: http, port: 8080, targetPort: http }
    - { name: grpc, port: 9090, targetPort: grpc, appProtocol: {{ if .Values.settings.TLS_DIR }}https{{ else }}kubernetes.io/h2c{{ end }} }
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
  replicas: {{ include "folio.replicas" . }}
  # A pause after each pod of a rollout, so that DNS learns its new address. Kubernetes before 1.34 may ignore it.
  minReadySeconds: {{ ternary 35 .Values.minReadySeconds (kindIs "invalid" .Values.minReadySeconds) | int }}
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
      annotations: { checksum/config: {{ include "folio.settings" . | sha256sum }} }
    spec:
      {{- $settings := include "folio.settings" . | fromYaml }}
      # Longer than a node takes to wait for the other voters, drain, hand leadership over and close.
      terminationGracePeriodSeconds: {{ div (add $settings.SHUTDOWN_WAIT_MS $settings.SHUTDOWN_DRAIN_MS 25000) 1000 | max 30 }}
      {{- include "folio.pod" . | nindent 6 }}
      # Two nodes on one machine would fail together.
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
{{- template "folio.certificate" . }}
          command: [sh, -c, "cp -Lu /certificates/node-$NODE_ID/* /tls/"]
{{- end }}
      containers:
        - name: folio
          {{- include "folio.node" . | nindent 10 }}
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: ADVERTISE_ADDRESS
              value: $(POD_NAME).{{ .Release.Name }}-peers
{{- if .Values.tls }}
        - name: certificate
{{- template "folio.certificate" . }}
          command: [sh, -c, "trap 'exit 0' TERM; while sleep 20 & wait $!; do cp -Lu /certificates/node-$NODE_ID/* /tls/; done"]
{{- end }}
      volumes:
        {{- include "folio.volumes" . | nindent 8 }}
{{- if .Values.tls }}
        - { name: tls, emptyDir: { medium: Memory, sizeLimit: 1Mi } }
        - name: certificates
          projected:
            sources:
{{- range splitList " " (cat (include "folio.firstVoters" .) (include "folio.laterVoters" .)) }}
              - secret:
                  name: {{ $.Release.Name }}-node-{{ . }}
                  optional: {{ gt (atoi .) 3 }}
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
        {{- with .Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage }} } }
---
# Machines are drained one voter at a time, so that a majority stays up.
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
