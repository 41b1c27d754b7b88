# Nodes that answer reads and pass draws on, and do not vote: as many as the load asks for.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: folio-learner
  labels: { app.kubernetes.io/name: folio }
spec:
  # No `replicas`: the autoscaler sets the count.
  selector:
    matchLabels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: learner }
  template:
    metadata:
      labels: { app.kubernetes.io/name: folio, app.kubernetes.io/component: learner }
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
          image: folio:local
          envFrom:
            - configMapRef: { name: folio }
            - secretRef: { name: folio, optional: true }
          env:
            # Required, so that open access is a choice: "" lets any client draw.
            - name: API_KEYS
              valueFrom: { secretKeyRef: { name: folio, key: API_KEYS } }
            - { name: NODE_ID, value: auto }
            # The voters' PEERS can't be combined with JOIN.
            - { name: PEERS, value: "" }
            - { name: JOIN, value: "folio-1.folio-peers:7070,folio-2.folio-peers:7070,folio-3.folio-peers:7070" }
            - { name: VOTER, value: "false" }
            - { name: LEAVE, value: "true" }
            - name: ADVERTISE_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: grpc, containerPort: 9090 }
            - { name: peer, containerPort: 7070 }
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 10, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: http }, periodSeconds: 3, failureThreshold: 2 }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            # Where a node meets its front processes (FRONT_PROCESSES).
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: data, emptyDir: { sizeLimit: 10Gi } }
        - { name: tmp, emptyDir: { sizeLimit: 64Mi } }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: folio-learner
  labels: { app.kubernetes.io/name: folio }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: folio-learner }
  minReplicas: 1
  maxReplicas: 5
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 70 } }
