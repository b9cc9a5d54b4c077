{{- /* `helm rollback` renders no template, so the check in statefulset.yaml cannot refuse it. It runs the hooks of its target. */}}
{{- if eq (int .Values.replicaCount) 1 }}
{{- $checksum := include "meta.podTemplate" . | sha256sum }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "meta.fullname" . | trunc 38 | trimSuffix "-" }}-rollback-guard-{{ trunc 8 $checksum }}
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      securityContext: {{ .Values.podSecurityContext | default dict | toJson }}
      containers:
        - name: guard
          {{- include "meta.image" . | nindent 10 }}
          securityContext: {{ .Values.securityContext | default dict | toJson }}
          command: [bash, -c]
          args:
            - |
              grep -qx 1 /size/replicas || grep -qx {{ $checksum }} /size/pods || {
                echo "Error: this rollback restarts the pods and lowers replicaCount to 1, which would lose the quorum;" \
                  "end it with a plain 'helm rollback {{ .Release.Name }}', and upgrade with replicaCount=1 first" >&2
                exit 1
              }
          volumeMounts:
            - {name: size, mountPath: /size, readOnly: true}
      volumes:
        - name: size
          configMap: {name: {{ include "meta.fullname" . }}-size}
{{- end }}
