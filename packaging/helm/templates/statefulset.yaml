{{- $name := include "meta.fullname" . }}
{{- $replicas := required "set replicaCount to 1, 3 or 5" .Values.replicaCount | int }}
{{- $template := include "meta.podTemplate" . }}
{{- /* The last pod must run until it has removed the others, and pods of earlier charts wait for no removal. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := get (.metadata.annotations | default dict) "checksum/pods" }}
{{- if and (lt $replicas (int .spec.replicas)) (ne $running (sha256sum $template)) (or (eq $replicas 1) (not $running)) }}
{{- fail (printf "this upgrade restarts the pods and lowers replicaCount, which would lose the quorum; upgrade with replicaCount=%d first, then lower it" (int .spec.replicas)) }}
{{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "meta.labels" . | nindent 4 }}
  annotations:
    checksum/pods: {{ sha256sum $template | quote }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $name }}
  # No pod is ready before a quorum runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds | int }}
  selector:
    matchLabels: {{- include "meta.selector" . | nindent 6 }}
  template: {{- $template | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: {{ required "set persistence.size" (.Values.persistence).size | quote }}}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
