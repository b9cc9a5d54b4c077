{{- $scheme := include "meta.scheme" . | upper -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "meta.fullname" . }}
  labels: {{- include "meta.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ include "meta.fullname" . }}
  # No pod is ready before a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "meta.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "meta.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "meta.config" . | sha256sum)) .Values.podAnnotations | toJson }}
    spec:
      {{- include "meta.pod" . | nindent 6 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "meta.selector" . | nindent 20 }}
      {{- end }}
      containers:
        - name: databend-meta
          {{- include "meta.container" (list . "files/start.sh") | nindent 10 }}
          env:
            {{- include "meta.env" . | nindent 12 }}
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: KVSRV_RAFT_DIR, value: /data/databend-meta/raft}
            {{- if (.Values.resources.limits | default dict).memory }}
            - name: METASRV_MEMORY_BUDGET
              valueFrom:
                resourceFieldRef: {resource: limits.memory, divisor: "1"}
            {{- end }}
            {{- if .Values.backup.credentialsSecretName }}
            - {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/databend/backup-credentials/credentials}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 9191}
            - {name: admin, containerPort: 28002}
            - {name: raft, containerPort: 28004}
          # With an empty volume, pod 0 waits for the other pods before it starts its node.
          startupProbe:
            httpGet: {path: /v1/health, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /v1/health, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            {{- /* The status route answers once the node has converted its data, and needs no quorum. */}}
            httpGet: {path: {{ .Values.takeover | ternary "/v1/cluster/status" "/v1/ready" }}, port: admin, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            {{- include "meta.mounts" . | nindent 12 }}
            - {name: data, mountPath: /data/databend-meta}
            {{- if .Values.backup.claimName }}
            - {name: archive, mountPath: /archive}
            {{- end }}
      volumes:
        {{- include "meta.volumes" . | nindent 8 }}
        {{- with .Values.backup.claimName }}
        - name: archive
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: {{ quote .Values.persistence.size }}}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
