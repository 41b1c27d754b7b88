{{- /* HTTPS probes accept any certificate. */}}
{{- $scheme := "" }}
{{- if index .Values.settings "TLS_DIR" }}{{ $scheme = ", scheme: HTTPS" }}{{ end }}
{{- if .Values.learners }}
# Nodes that answer reads and pass draws on, and do not vote: as many as the load asks for.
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
      annotations: { checksum/config: {{ printf "%v %v" .Values.voters .Values.settings | sha256sum }} }
    spec:
      # It leaves the cluster when it is stopped.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      automountServiceAccountToken: false
      containers:
        - name: folio
          image: {{ .Values.image }}
          envFrom:
            - configMapRef: { name: {{ .Release.Name }} }
            - secretRef: { name: {{ .Release.Name }}, optional: true }
          env:
            # Required, so that open access is a choice: "" lets any client draw.
            - name: API_KEYS
              valueFrom: { secretKeyRef: { name: {{ .Release.Name }}, key: API_KEYS } }
            - { name: NODE_ID, value: auto }
            # The voters' PEERS can't be combined with JOIN.
            - { name: PEERS, value: "" }
            - { name: JOIN, value: "{{ range $place, $id := .Values.voters }}{{ if $place }},{{ end }}{{ $.Release.Name }}-{{ $id }}.{{ $.Release.Name }}-peers:7070{{ end }}" }
            - { name: VOTER, value: "false" }
            - { name: LEAVE, value: "true" }
            - name: ADVERTISE_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
{{- if .Values.tls }}
            - { name: PEER_TLS_DIR, value: /tls }
{{- end }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: peer, containerPort: 7070 }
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
      volumes:
        - { name: data, emptyDir: { sizeLimit: 10Gi } }
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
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
