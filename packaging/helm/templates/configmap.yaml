apiVersion: v1
kind: ConfigMap
metadata:
  # Not the name in upstream's chart: an update would remove the file that its pods need until they are replaced.
  name: {{ include "meta.fullname" . }}-config
  labels: {{- include "meta.labels" . | nindent 4 }}
data:
  # Not in the pod template, so that scaling restarts no pod.
  replicas: {{ quote .Values.replicaCount }}
  databend-meta.toml: |
    {{- include "meta.config" . | nindent 4 }}
