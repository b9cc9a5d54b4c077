# The declared size. It is not in the pod template, so that scaling restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "meta.fullname" . }}-size
  labels: {{- include "meta.labels" . | nindent 4 }}
data:
  replicas: {{ quote .Values.replicaCount }}
  # For rollback-guard.yaml.
  pods: {{ include "meta.podTemplate" . | sha256sum | quote }}
