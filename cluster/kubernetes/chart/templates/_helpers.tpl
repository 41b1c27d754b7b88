{{- /* `--reuse-values` brings the defaults of the chart that installed the release, so newer values may be missing. */}}

{{- define "folio.replicas" }}
{{- /* If `voters` were ignored, a cluster of five would shrink to three. With `--reuse-values`, Helm brings back a value that is set to null. */}}
{{- with .Values.voters }}{{ fail (printf "voters is %v; expected replicas instead: --set-json 'voters=[]' --set replicas=%d" . (len .)) }}{{ end }}
{{- .Values.replicas | default 3 | int }}
{{- end }}

{{- /* The ids of the permanent voters (1 to 3), and of those that scaling adds and removes (4 and up). */}}
{{- define "folio.firstVoters" }}{{ seq (min 3 (include "folio.replicas" .) | int) }}{{ end }}
{{- define "folio.laterVoters" }}{{ seq 4 (max 5 (include "folio.replicas" .) | int) }}{{ end }}

{{- /* Takes the chart's context, ids separated by spaces, and a port. */}}
{{- define "folio.addresses" }}
{{- $name := (index . 0).Release.Name }}
{{- regexReplaceAll "[0-9]+" (index . 1) (printf "%s-${0}.%s-peers:%d" $name $name (index . 2)) | replace " " "," }}
{{- end }}

{{- /* All voters, because each must find its own id in PEERS. */}}
{{- define "folio.peers" }}
{{- $peers := list }}
{{- range splitList " " (seq (include "folio.replicas" . | int)) }}
{{- $peers = append $peers (printf "%s=%s" . (include "folio.addresses" (list $ . 7070))) }}
{{- end }}
{{- join "," $peers }}
{{- end }}

{{- /* The settings whose change restarts the pods. PEERS isn't one of them: running nodes know the members. */}}
{{- define "folio.settings" }}
{{- $settings := dict "OTHER_PEERS" (include "folio.addresses" (list . "4 5" 7070)) "AUTO_REJOIN" "true" "SHUTDOWN_WAIT_MS" "35000" }}
{{- if .Values.settings.BACKUP_TO }}{{ fail "settings.BACKUP_TO is set; expected backups.to, which restores use too" }}{{ end }}
{{- if .Values.sequences }}{{ $_ := set $settings "SEQUENCES_FILE" "/etc/folio/sequences.yaml" }}{{ end }}
{{- range $name, $value := .Values.settings }}
{{- /* Numbers from a file are floats, and toString would write a million as 1e+06. */}}
{{- if kindIs "float64" $value }}{{ $_ := set $settings $name (toJson $value) }}
{{- else if not (kindIs "invalid" $value) }}{{ $_ := set $settings $name (toString $value) }}
{{- end }}
{{- end }}
{{- toYaml $settings }}
{{- end }}

{{- /* Takes the chart's context and the name of a setting. "true" if that is on, otherwise empty. */}}
{{- define "folio.isOn" }}
{{- if eq (get (include "folio.settings" (index . 0) | fromYaml) (index . 1)) "true" }}true{{ end }}
{{- end }}

{{- define "folio.missingZone" -}}
settings.TIME_ZONE is missing; expected the time zone in which a new cluster dates its numbers, such as Europe/Berlin or UTC
{{- end }}

{{- define "folio.pod" -}}
{{- $userId := .Values.userId | default 1000 -}}
securityContext:
  runAsNonRoot: true
  {{- if ne (toString $userId) "auto" }}
  runAsUser: {{ int $userId }}
  runAsGroup: {{ int $userId }}
  fsGroup: {{ int $userId }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "folio.container" -}}
image: {{ quote .Values.image }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "folio.envFrom" -}}
envFrom:
  - configMapRef: { name: {{ .Release.Name }} }
  - secretRef: { name: {{ .Release.Name }}, optional: true }
{{- end }}

{{- /* The container of a voter or learner, ending in an `env` list to which the caller appends. */}}
{{- define "folio.node" -}}
{{- /* HTTPS probes accept any certificate. */}}
{{- $scheme := ternary "" ", scheme: HTTPS" (empty .Values.settings.TLS_DIR) }}
{{- include "folio.container" . }}
ports:
  - { name: http, containerPort: 8080 }
  - { name: grpc, containerPort: 9090 }
  - { name: peer, containerPort: 7070 }
# A node that copies much data or reads a long log is alive, but not ready.
startupProbe:
  httpGet: { path: /livez, port: http{{ $scheme }} }
  periodSeconds: 2
  timeoutSeconds: 2
  # A day: a node verifies all of its files before it listens, and a restart would begin again. One that fails exits.
  failureThreshold: 43200
livenessProbe:
  httpGet: { path: /livez, port: http{{ $scheme }} }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: { path: /ready, port: http{{ $scheme }} }
  periodSeconds: 3
  timeoutSeconds: 3
  failureThreshold: 2
resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: {{ .Values.memory }} }
volumeMounts:
  - { name: data, mountPath: /data }
  # For the sockets of worker processes (FRONT_PROCESSES).
  - { name: tmp, mountPath: /tmp }
{{- if .Values.sequences }}
  - { name: sequences, mountPath: /etc/folio, readOnly: true }
{{- end }}
{{- if .Values.tls }}
  - { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- if .Values.signingKeySecret }}
  - { name: signing-key, mountPath: /signing, readOnly: true }
{{- end }}
{{ include "folio.envFrom" . }}
{{- with .Values.backups.secret }}
  - secretRef: { name: {{ quote . }} }
{{- end }}
env:
{{- /* Not in the ConfigMap, so that a pod gets the address together with the credentials. */}}
{{- with .Values.backups.to }}
  - { name: BACKUP_TO, value: {{ quote . }} }
{{- end }}
  - name: POD_NAMESPACE
    valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
  # Advice then names the commands for Kubernetes.
  - { name: FOLIO_STATEFULSET, value: "$(POD_NAMESPACE)/{{ .Release.Name }}" }
  # Required, so that a missing secret is noticed. With "", clients need keys from `folio keys create`, or ALLOW_ANONYMOUS.
  - name: API_KEYS
    valueFrom: { secretKeyRef: { name: {{ .Release.Name }}, key: API_KEYS } }
{{- with .Values.monitoringKeySecret }}
  - name: MONITORING_KEYS
    valueFrom: { secretKeyRef: { name: {{ quote . }}, key: MONITORING_KEYS } }
{{- end }}
{{- if .Values.tls }}
  - { name: PEER_TLS_DIR, value: /tls }
{{- end }}
{{- if .Values.signingKeySecret }}
  - { name: SIGNING_KEY_FILE, value: /signing/signing-key.pem }
{{- end }}
{{- end }}

{{- define "folio.volumes" -}}
- { name: tmp, emptyDir: { sizeLimit: 64Mi } }
{{- if .Values.sequences }}
- { name: sequences, configMap: { name: {{ .Release.Name }}-sequences } }
{{- end }}
{{- /* Optional, so that a missing secret makes signing fail, but doesn't keep the nodes from starting. */}}
{{- with .Values.signingKeySecret }}
- { name: signing-key, secret: { secretName: {{ quote . }}, optional: true } }
{{- end }}
{{- end }}

{{- /* The CA certificate for jobs. It is mounted even without `tls`, since an upgrade's hook still uses the old settings. */}}
{{- define "folio.authority" -}}
- name: tls
  secret: { secretName: {{ .Release.Name }}-node-1, optional: true, items: [{ key: ca.crt, path: ca.crt }] }
{{- end }}

{{- /* The restore values in canonical form; {} if none is set. */}}
{{- define "folio.restore" }}
{{- $restore := .Values.restore | default dict }}
{{- $set := dict }}
{{- if not (kindIs "invalid" $restore.safetyDistance) }}
{{- $_ := set $set "safetyDistance" (toJson $restore.safetyDistance | trimAll "\"") }}
{{- end }}
{{- if not (kindIs "invalid" $restore.idDistance) }}{{ $_ := set $set "idDistance" (toJson $restore.idDistance) }}{{ end }}
{{- with $restore.untilEntry }}{{ $_ := set $set "untilEntry" (toJson .) }}{{ end }}
{{- range $name := list "file" "until" "cluster" "keepKeys" }}
{{- with get $restore $name }}{{ $_ := set $set $name (toString . | trimPrefix "/backups/") }}{{ end }}
{{- end }}
{{- toJson $set }}
{{- end }}

{{- /* The restore values that were applied last, from templates/restored.yaml; {} if there was no restore. */}}
{{- define "folio.restored" }}
{{- dig "data" "values" "{}" (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-restored" .Release.Name)) }}
{{- end }}
