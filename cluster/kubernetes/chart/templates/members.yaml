{{- $replicas := include "folio.replicas" . | int }}
{{- $running := dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name) | int }}
{{- range $task := list "upgrade" "rollback" }}
{{- /* Helm never runs an installation's upgrade hook. Argo CD renders every sync as an installation, without `lookup`, and runs it each time. */}}
{{- $isSync := and $.Release.IsInstall (eq $task "upgrade") }}
{{- if and $.Release.IsInstall (lookup "batch/v1" "Job" $.Release.Namespace (printf "%s-%s" $.Release.Name $task)) }}
---
# Hooks survive `helm uninstall`, and one that still waits would resize the new cluster. This job replaces it, and runs no pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $task }}
  annotations: { helm.sh/hook: pre-install, helm.sh/hook-weight: "-2", helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded" }
spec:
  completions: 0
  template:
    spec:
      restartPolicy: Never
      {{- include "folio.pod" $ | nindent 6 }}
      containers:
        - name: none
          {{- include "folio.container" $ | nindent 10 }}
{{- end }}
---
# Before pods change, removes the voters that are about to go, which would otherwise still count toward the majority.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name }}-{{ $task }}
  labels: { app.kubernetes.io/name: {{ $.Release.Name }}-members }
  annotations:
    {{- /* Again afterwards, because a removed node that restarts in between rejoins. */}}
    helm.sh/hook: pre-{{ $task }}{{ if and (eq $task "upgrade") (gt $running $replicas) }},post-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A pod that can't pull its image never fails, and Argo CD would wait for it forever. The commands take up to 330 s.
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $.Release.Name }}-members }
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      {{- include "folio.pod" $ | nindent 6 }}
      containers:
        - name: members
          {{- include "folio.container" $ | nindent 10 }}
          envFrom:
            - configMapRef: { name: {{ $.Release.Name }}, optional: {{ $isSync }} }
            - secretRef: { name: {{ $.Release.Name }}, optional: true }
          env:
            - { name: FOLIO_SERVER, value: {{ include "folio.addresses" (list $ (include "folio.firstVoters" $) 8080) | quote }} }
          command:
            - sh
            - -ec
            - |
              {{- if $isSync }}
              # PEERS comes from the last sync's ConfigMap, and lists the pods that it started.
              {{- if not $.Values.settings.TIME_ZONE }}
              if [ -z "${PEERS+set}" ]; then echo '{{ include "folio.missingZone" $ }}' && exit 1; fi
              {{- end }}
              if [ -z "${PEERS+set}" ]; then echo 'This is the first sync, so there are no voters to check.' && exit; fi
              pods=$(echo "$PEERS" | tr , '\n' | wc -l)
              {{- else if eq $task "upgrade" }}
              pods={{ $running }}
              {{- end }}
              {{- if and (eq $task "upgrade") (not (include "folio.isOn" (list $ "ALLOW_ANONYMOUS"))) }}
              # New pods would be ready, but reject every caller without a key. Only such a cluster accepts a made-up key.
              code=0
              FOLIO_API_KEY=not-a-key folio members --deadline 45000 >/dev/null 2>/tmp/refusal || code=$?
              case $code in
                0)
                  echo 'The cluster needs no API key, and after this upgrade, calls without one would get 401. Either set settings.ALLOW_ANONYMOUS=true, or first give your clients keys, add them to API_KEYS in the secret, and run kubectl rollout restart statefulset/{{ $.Release.Name }}'
                  exit 1
                  ;;
                5) ;; # The key was rejected.
                *) cat /tmp/refusal && exit $code ;;
              esac
              {{- end }}
              {{- if eq $task "upgrade" }}
              # Before 0.24.0, a node could draw although a restore was never finished. Upgraded, it would pause and still be ready.
              status=$(folio members -o json --deadline 45000)
              case $status in
                *'"draws_paused": true'*) ;;
                *'"skipping": {'*)
                  echo 'The cluster is still skipping after a restore, and the upgrade would pause all draws. If the lost numbers are imported, run folio end-skipping: see docs/reference/versions.md#version-0240'
                  exit 1
                  ;;
              esac
              level=$(echo "$status" | sed -n 's/^  "level": \([0-9]*\).*/\1/p')
              # A node that isn't ready may still be replaying entries of old levels.
              if [ "${level:-0}" -lt 17 ] && echo "$status" | grep -q '^  "ready": true'; then
                echo 'The cluster is below level 17, so its pods must restart together: see docs/upgrades.md#below-level-17'
                exit 1
              fi
              {{- end }}
              folio members -o csv --deadline 45000 >/tmp/members
              voters=$(grep -c ,voter, /tmp/members)
              if [ "$voters" -gt {{ $replicas }} ]; then exec folio members resize {{ $replicas }} --deadline 240000; fi
              {{- if eq $task "upgrade" }}
              # Kubernetes would replace healthy pods while another is down. An even count means that a voter is rejoining.
              # Never go below the number of pods, or this would remove the voters that join meanwhile.
              expected=$(((voters | 1) > pods ? voters | 1 : pods))
              exec folio members resize $((expected < {{ $replicas }} ? expected : {{ $replicas }})) --deadline 240000
              {{- end }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- include "folio.authority" $ | nindent 8 }}
{{- end }}
