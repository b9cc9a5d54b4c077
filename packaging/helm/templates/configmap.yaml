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
{{- with lookup "v1" "ConfigMap" .Release.Namespace (print (include "meta.fullname" .) "-config") }}
---
# Of b26aab3's chart, unchanged: its pods and the hook of a rollback mount it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .metadata.name }}
  labels: {{- include "meta.labels" $ | nindent 4 }}
data: {{ toJson .data }}
{{- end }}
