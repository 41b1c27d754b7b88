{{- /* `--reuse-values` may bring values without numberRows, or with only those that were set. */}}
{{- $rows := .Values.numberRows | default dict }}
{{- $name := printf "%s-number-rows" .Release.Name }}
{{- if $rows.table }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: {{ $name }} }
spec:
  replicas: {{ ternary 1 $rows.replicas (kindIs "invalid" $rows.replicas) }}
  # Copies with different tables or columns must never run together.
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }} }
    spec:
      {{- include "folio.pod" . | nindent 6 }}
      containers:
        - name: number-rows
          {{- include "folio.container" . | nindent 10 }}
          args:
            - number-rows
            - {{ toJson $rows.table }}
            {{- range $option := list "columns" "prefix" "touch" }}
            {{- with get $rows $option }}
            - {{ printf "--%s=%s" $option . | toJson }}
            {{- end }}
            {{- end }}
            {{- with $rows.switchedAt }}
            - {{ printf "--switched-at=%s" . | toJson }}
            {{- end }}
            {{- if $rows.unguarded }}
            - --unguarded
            {{- end }}
            - --metrics-port=9470
            - --metrics-host=$(POD_IP)
          ports:
            - { name: metrics, containerPort: 9470 }
          # An outage of Folio or of the database doesn't fail this probe.
          livenessProbe:
            httpGet: { path: /health, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 512Mi }
          # Not the nodes' secret: the command would take its administrator's key.
          envFrom:
            - secretRef: { name: {{ $name }} }
          env:
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: FOLIO_SERVER, value: "{{ .Release.Name }}:8080" }
            {{- if .Values.settings.TLS_DIR }}
            - { name: TLS_DIR, value: /tls }
            {{- end }}
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: database, mountPath: /database, readOnly: true }
      volumes:
        {{- include "folio.authority" . | nindent 8 }}
        - { name: database, secret: { secretName: {{ $name }}-database, optional: true } }
{{- if .Values.monitoring }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      # The alerts look for this job.
      relabelings: [{ targetLabel: job, replacement: folio-number-rows }]
{{- end }}
{{- end }}
