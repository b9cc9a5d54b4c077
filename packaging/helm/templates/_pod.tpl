{{- define "meta.podTemplate" -}}
metadata:
  labels: {{ merge (include "meta.selector" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
  {{- /* Each pod carries its configuration, so that a wrong value reaches no old pod. */}}
  annotations: {{ merge (dict "databend-meta/config" (include "meta.config" .)) (.Values.podAnnotations | default dict) | toJson }}
spec:
  {{- /* Without this field Kubernetes keeps the account of upstream's chart, which the upgrade deletes. */}}
  serviceAccountName: {{ include "meta.serviceAccount" . | quote }}
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ add (include "meta.stopWaitSeconds" .) 30 }}
  {{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" "topologySpreadConstraints" }}
  {{- if $value }}
  {{ $key }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  securityContext: {{ .Values.podSecurityContext | default dict | toJson }}
  affinity: {{ .Values.affinity | default (include "meta.spread" . | fromYaml) | toJson }}
  {{- with concat (include "meta.chown" . | fromYamlArray) (.Values.extraInitContainers | default list) }}
  initContainers: {{ toJson . }}
  {{- end }}
  containers: {{ prepend (.Values.extraContainers | default list) (include "meta.container" . | fromYaml) | toJson }}
  volumes:
    - name: config
      downwardAPI:
        items:
          - path: databend-meta.toml
            fieldRef: {fieldPath: "metadata.annotations['databend-meta/config']"}
    - name: size
      configMap: {name: {{ include "meta.fullname" . }}-size}
    - name: tmp
      emptyDir: {}
    {{- range $name, $secret := include "meta.secrets" . | fromYaml }}
    - name: {{ $name }}
      secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
    {{- end }}
    {{- with (.Values.backup).claimName }}
    - name: archive
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- define "meta.spread" -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {{- include "meta.selector" . | nindent 12 }}
{{- end }}

{{/* Volume name -> Secret name. Each is mounted below /etc/databend. */}}
{{- define "meta.secrets" -}}
{{- $backup := .Values.backup | default dict }}
{{- $secrets := dict "auth" (.Values.auth).secretName "tls" (.Values.tls).secretName "backup-key" $backup.keySecretName "backup-credentials" $backup.credentialsSecretName }}
{{- range $name, $secret := $secrets }}
{{- if $secret }}
{{ $name }}: {{ quote $secret }}
{{- end }}
{{- end }}
{{- end }}
