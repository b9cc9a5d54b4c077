{{- /* A budget for the only node would block every drain of its machine. */}}
{{- if gt (int .Values.replicaCount) 1 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "meta.fullname" . }}
  labels: {{- include "meta.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "meta.selector" . | nindent 6 }}
{{- end }}
