{{/* The alerts find a cluster by the word walrus in its name. */}}
{{- define "walrus.name" -}}
{{ .Release.Name }}{{ if not (contains "walrus" .Release.Name) }}-walrus{{ end }}
{{- end }}

{{- define "walrus.selector" -}}
{app.kubernetes.io/name: {{ include "walrus.name" . }}}
{{- end }}

{{/* Helm reads numbers as floats, and would write 6.048e+08. */}}
{{- define "walrus.text" -}}
{{ if kindIs "float64" . }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{/* The first three pods, so that adding more restarts none. */}}
{{- define "walrus.join" -}}
{{- range $ordinal := until (min .Values.replicas 3 | int) }}
{{- if $ordinal }},{{ end }}{{ include "walrus.name" $ }}-{{ $ordinal }}.$(NODE_DOMAIN):6000
{{- end }}
{{- end }}
