{{- if .Values.host }}
# REST for clients outside the cluster. Nodes that are not ready get no calls.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  # Without TLS, clients' keys could be read in transit.
  tls: [{ hosts: [{{ quote .Values.host }}], secretName: {{ .Release.Name }}-ingress }]
  rules:
    - host: {{ quote .Values.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ .Release.Name }}, port: { name: http } } }
{{- end }}
