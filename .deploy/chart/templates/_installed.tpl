{{/*
The installed release as JSON, or {} if there is none: its replicas, its pod template, and whether any pod exists.
To enlarge the volumes, an operator deletes the StatefulSet and leaves its pods, so an upgrade falls back on those.
*/}}
{{- define "duva.installed" -}}
{{- $name := include "duva.name" . }}
{{- $found := dict }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if $set }}
  {{- $found = set (pick $set.spec "replicas" "template") "hasPods" (dig "status" "replicas" 0 $set | empty | not) }}
{{- else if .Release.IsUpgrade }}
  {{- $replicas := 0 }}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
    {{- $layout := dig "metadata" "labels" "duva/layout" "" . }}
    {{- if and $layout (regexMatch (printf "^%s-[0-9]+$" $name) .metadata.name) }}
      {{- /* Nothing replaces an evicted pod in this state, but the others still list it in join. */}}
      {{- $join := regexFind `"DUVA_JOIN","value":"[^"]*"` (toJson .spec) | trimPrefix `"DUVA_JOIN",` }}
      {{- $ordinal := regexFind "[0-9]+$" .metadata.name | atoi }}
      {{- $replicas = max $replicas (add1 $ordinal) (splitList "," $join | len) }}
      {{- $found = dict "replicas" $replicas "template" (pick . "metadata" "spec") "hasPods" true }}
    {{- end }}
  {{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
