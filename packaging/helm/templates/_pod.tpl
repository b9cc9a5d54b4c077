{{/* What the nodes' pods and the hook's pod have in common. */}}
{{- define "meta.pod" -}}
{{- /* Without this field Kubernetes keeps the account of upstream's chart, which the upgrade deletes. */ -}}
serviceAccountName: {{ quote .Values.serviceAccountName }}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes the root context and the script's file. */}}
{{- define "meta.container" -}}
{{- $script := last . }}
{{- with first . -}}
{{- $hint := "set image.repository and image.tag to the image of `scripts/package --image` in your registry" -}}
image: {{ print (required $hint .Values.image.repository) ":" (required $hint .Values.image.tag) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
terminationMessagePolicy: FallbackToLogsOnError
command: [bash, -c]
args:
  - |
    {{- /* Kubernetes expands $(NAME) in arguments, and turns $$ into $. */}}
    {{- print (.Files.Get "files/common.sh") "\n" (.Files.Get $script) | replace "$" "$$" | trim | nindent 4 }}
{{- end }}
{{- end }}

{{- define "meta.env" -}}
- {name: STATEFUL_SET, value: {{ include "meta.fullname" . | quote }}}
- {name: PEER_DOMAIN, value: {{ include "meta.peerDomain" . | quote }}}
{{- if .Values.auth.secretName }}
{{- $user := (first .Values.auth.users).name }}
- {name: METACTL_USERNAME, value: {{ quote $user }}}
- name: METACTL_PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ quote .Values.auth.secretName }}, key: {{ quote $user }}}
{{- end }}
{{- if eq (include "meta.scheme" .) "https" }}
- {name: METACTL_TLS_CA, value: /etc/databend/tls/ca.crt}
- {name: METACTL_TLS_DOMAIN, value: {{ quote .Values.tls.domain }}}
{{- end }}
{{- end }}

{{/* Volume name -> Secret name, or an empty text. Each is mounted below /etc/databend. */}}
{{- define "meta.secrets" -}}
auth: {{ quote .Values.auth.secretName }}
tls: {{ quote .Values.tls.secretName }}
backup-key: {{ quote .Values.backup.keySecretName }}
backup-credentials: {{ quote .Values.backup.credentialsSecretName }}
{{- end }}

{{- define "meta.mounts" -}}
- {name: config, mountPath: /etc/databend/config, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- range $name, $secret := include "meta.secrets" . | fromYaml }}
{{- if $secret }}
- {name: {{ $name }}, mountPath: /etc/databend/{{ $name }}, readOnly: true}
{{- end }}
{{- end }}
{{- end }}

{{- define "meta.volumes" -}}
- name: config
  configMap: {name: {{ include "meta.fullname" . }}-config}
- name: tmp
  emptyDir: {}
{{- range $name, $secret := include "meta.secrets" . | fromYaml }}
{{- if $secret }}
- name: {{ $name }}
  secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
{{- end }}
{{- end }}
{{- end }}
