{{- if not .Values.takeover }}
# Runs before the StatefulSet shrinks. It runs again afterwards, because a removed pod that restarts in between joins again.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "meta.fullname" . }}-shrink
  labels: {{- include "meta.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      # The selectors of the Services and the disruption budget must not match this pod.
      labels:
        app.kubernetes.io/name: {{ include "meta.name" . }}-shrink
        app.kubernetes.io/instance: {{ quote .Release.Name }}
    spec:
      {{- include "meta.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: remove-members
          {{- include "meta.container" (list . "files/remove-members.sh") | nindent 10 }}
          env:
            {{- include "meta.env" . | nindent 12 }}
            - {name: REPLICAS, value: {{ quote .Values.replicaCount }}}
            - {name: ADMIN_SCHEME, value: {{ include "meta.scheme" . }}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          volumeMounts: {{- include "meta.mounts" . | nindent 12 }}
      volumes: {{- include "meta.volumes" . | nindent 8 }}
{{- end }}
