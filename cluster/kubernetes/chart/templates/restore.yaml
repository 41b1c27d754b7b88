{{- $restore := .Values.restore | default dict }}
{{- if kindIs "invalid" $restore.safetyDistance }}
{{- if or $restore.file $restore.keepKeys }}
{{- fail "restore.safetyDistance is missing; expected more than any sequence has drawn since the backup" }}
{{- end }}
{{- else if .Release.IsInstall }}
{{- $name := .Release.Name }}
{{- range untilStep 2 8 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name .) }}
{{- fail (printf "data-%s-%d still belongs to the old cluster. Delete the nodes' volumes first: kubectl delete pvc -l app.kubernetes.io/name=%s" $name . $name) }}
{{- end }}
{{- end }}
{{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-1" $name)) }}
# The volume that the StatefulSet's first pod will use.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-1
  labels: { app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: voter }
  {{- /* By default, Helm would delete an existing volume before it runs the hook. */}}
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-weight: "-1", helm.sh/hook-delete-policy: hook-failed }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ .Values.storage }} } }
{{- end }}
---
# Restores a backup into that volume, which must be empty. The other nodes join when they start.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: { app.kubernetes.io/name: {{ $name }}-backups }
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded", helm.sh/hook-output-log-policy: "hook-succeeded,hook-failed" }
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }}-backups }
    spec:
      restartPolicy: Never
      {{- include "folio.pod" . | nindent 6 }}
      containers:
        - name: restore
          {{- include "folio.container" . | nindent 10 }}
          args:
            - restore
            - {{ printf "/backups/%s" ($restore.file | default "" | trimPrefix "/backups/") | quote }}
            - --safety-distance={{ int64 $restore.safetyDistance }}
            - --data-dir=/data
            - --node-id=1
            - --address={{ include "folio.addresses" (list . "1" 7070) }}
            - --output=table
            {{- if $restore.keepKeys }}
            - --keep-keys
            {{- end }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups, readOnly: true }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-{{ $name }}-1 } }
        - { name: backups, persistentVolumeClaim: { claimName: {{ $name }}-backups } }
{{- end }}
