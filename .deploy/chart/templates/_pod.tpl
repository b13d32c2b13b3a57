{{/* The parts that the pods of the servers and of the hook share. */}}

{{/* OpenShift assigns the ids, and refuses the default ones. Pods that it has admitted with them keep them. */}}
{{- define "duva.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
  {{- $installed := include "duva.installed" . | fromJson }}
  {{- range list "runAsUser" "runAsGroup" "fsGroup" }}
    {{- $id := dig "template" "spec" "securityContext" . 0 $installed | int }}
    {{- $admitted := and $installed.hasPods (eq $id 65534) }}
    {{- if and (eq (get $context . | int) 65534) (not $admitted) }}
      {{- $context = omit $context . }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $context }}
{{- end }}

{{- define "duva.pod" -}}
enableServiceLinks: false # Kubernetes would set variables such as DUVA_PORT
automountServiceAccountToken: false
securityContext: {{ include "duva.podSecurityContext" . }}
{{- range $field, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "duva.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "duva.secretMounts" -}}
- {name: auth, mountPath: /secrets/auth, readOnly: true}
{{- if .Values.tls.enabled }}
- {name: tls, mountPath: /secrets/tls, readOnly: true}
{{- end }}
{{- end }}

{{- define "duva.secretVolumes" -}}
- name: auth
  secret: {secretName: {{ include "duva.authSecret" . | quote }}, defaultMode: 0440}
{{- if .Values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ include "duva.tlsSecret" . | quote }}
    defaultMode: 0440
    items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}, {key: ca.crt, path: ca.crt}]
{{- end }}
{{- end }}
