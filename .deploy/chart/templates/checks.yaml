{{- /* Refuses values that contradict each other or the installation. The schema checks each value by itself. */}}
{{- $v := .Values }}
{{- $name := include "duva.name" . }}
{{- $cluster := ne $v.mode "standalone" }}

{{- if not $v.image.repository }}
  {{- fail "set image.repository to the repository to which you have pushed the image" }}
{{- end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,51}$" $name) }}
  {{- fail (printf "rename the release: %s must begin with a letter, and have no dot and up to 52 characters" $name) }}
{{- end }}
{{- if and $cluster (lt (int $v.replicas) 3) }}
  {{- fail "replicas: a cluster needs at least 3 pods to survive the loss of one; for one pod, set mode=standalone" }}
{{- end }}
{{- if and (eq $v.mode "replicated") (gt (int $v.replicas) 9) }}
  {{- fail "replicas: a replicated cluster has at most 9 pods; for more, set mode=sharded" }}
{{- end }}
{{- if and (not $cluster) (or $v.external.domain (not (has (int $v.replicas) (list 1 3)))) }}
  {{- fail "replicas and external.domain need a cluster: a standalone server is one pod behind its Service" }}
{{- end }}
{{- if and (not $cluster) $v.spreadKeys }}
  {{- fail "spreadKeys needs a cluster: a standalone server has all keys" }}
{{- end }}
{{- if and $v.auth.password $v.auth.existingSecret }}
  {{- fail "set only one of auth.password and auth.existingSecret" }}
{{- end }}
{{- if and (not $v.tls.enabled) (or $v.tls.existingSecret $v.tls.clientCertificates) }}
  {{- fail "tls.existingSecret and tls.clientCertificates need tls.enabled=true" }}
{{- end }}

{{- $limit := include "duva.mebibytes" $v.resources.limits.memory | int }}
{{- if lt $limit 128 }}
  {{- fail "resources.limits.memory must be at least 128Mi" }}
{{- end }}
{{- $disk := add 128 (div (mul 3 $limit (include "duva.memoryPercent" .)) 100) }}
{{- if and (eq $v.storage "disk") (lt (include "duva.mebibytes" $v.persistence.size | int) $disk) }}
  {{- fail (printf "persistence.size must be at least %dMi for this memory limit" $disk) }}
{{- end }}

{{- range list $v.backup.to $v.backup.restoreFrom }}
  {{- if and (hasPrefix "s3:" .) (not $v.backup.s3.endpoint) }}
    {{- fail (printf "%s needs backup.s3.endpoint" .) }}
  {{- else if and (hasPrefix "/" .) (not $v.backup.existingClaim) }}
    {{- fail (printf "%s needs backup.existingClaim" .) }}
  {{- end }}
{{- end }}
{{- if and $cluster $v.backup.restoreFrom (eq $v.storage "memory") }}
  {{- fail "backup.restoreFrom needs storage=disk: restore a cluster in memory with /api/restore" }}
{{- end }}

{{- $fixed := list "bind" "port" "tls-port" "dir" "requirepass" "cluster" "cluster-enabled" "cluster-port" }}
{{- range concat $fixed (list "replicated" "replicaof" "save") (include "duva.settings" . | fromYaml | keys) }}
  {{- if regexMatch (printf `(?mi)^\s*%s\s` .) $v.config }}
    {{- fail (printf "config: remove %s, which the chart derives from its other values" .) }}
  {{- end }}
{{- end }}

{{- with (include "duva.installed" . | fromJson).template }}
  {{- $was := get .metadata.labels "duva/layout" }}
  {{- if ne $was (printf "%s-%s" $v.mode $v.storage) }}
    {{- fail (printf "mode and storage cannot change from %s: restore a backup into a new release" $was) }}
  {{- end }}
  {{- if and (not $v.tls.enabled) (contains "DUVA_TLS_CLUSTER" (toJson .spec)) }}
    {{- fail "the other pods would refuse one without TLS: first upgrade with tls.enabled=true and tls.cluster=false" }}
  {{- end }}
{{- end }}
