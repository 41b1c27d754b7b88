{{- if .Values.learners }}
# Nodes that serve reads and forward draws, but don't vote. The autoscaler adds them under load.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-learner
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  # No `replicas`: the autoscaler sets the count.
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: learner }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ .Release.Name }}, app.kubernetes.io/component: learner }
      # Nodes read the ConfigMap at startup, so this checksum triggers a rolling restart when it changes.
      annotations: { checksum/config: {{ include "folio.settings" . | sha256sum }} }
    spec:
      # A learner leaves the cluster when it is stopped.
      terminationGracePeriodSeconds: 30
      {{- include "folio.pod" . | nindent 6 }}
      containers:
        - name: folio
          {{- include "folio.node" . | nindent 10 }}
            - { name: NODE_ID, value: auto }
            - { name: PEERS, value: "" }
            - { name: JOIN, value: {{ include "folio.addresses" (list . (include "folio.firstVoters" .) 7070) | quote }} }
            - { name: VOTER, value: "false" }
            - { name: LEAVE, value: "true" }
            - name: ADVERTISE_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
      volumes:
        - { name: data, emptyDir: { sizeLimit: 10Gi } }
        {{- include "folio.volumes" . | nindent 8 }}
{{- if .Values.tls }}
        - { name: tls, secret: { secretName: {{ .Release.Name }}-node-auto } }
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ .Release.Name }}-learner
  labels: { app.kubernetes.io/name: {{ .Release.Name }} }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-learner }
  minReplicas: 1
  maxReplicas: {{ .Values.learners }}
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
{{- end }}
