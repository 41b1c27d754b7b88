{{- if .Values.monitoring }}
# For the Prometheus operator.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }} }
  endpoints:
    - port: http
      path: /metrics
      interval: 15s
      {{- if .Values.settings.TLS_DIR }}
      scheme: https
      tlsConfig: { insecureSkipVerify: true }
      {{- end }}
      {{- with .Values.monitoringKeySecret }}
      authorization: { credentials: { name: {{ quote . }}, key: MONITORING_KEYS } }
      {{- else }}
      # If the nodes' MONITORING_KEYS is one key without a name, this line sends it:
      # authorization: { credentials: { name: {{ $.Release.Name }}, key: MONITORING_KEYS } }
      {{- end }}
{{- end }}
