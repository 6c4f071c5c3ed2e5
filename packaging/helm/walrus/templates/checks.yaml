{{- /* Values that would have no effect, or leave the cluster open by mistake. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,50}$" (include "walrus.name" .)) }}
{{- fail "the release's name must begin with a letter, and have at most 44 letters, digits and dashes" }}
{{- end }}
{{- with .Values }}
{{- if and .tls.clientCaSecret (not .tls.secret) }}{{ fail "tls.clientCaSecret needs tls.secret" }}{{ end }}
{{- if .bucket.url }}
{{- if not .bucket.endpoint }}{{ fail "bucket.url needs bucket.endpoint" }}{{ end }}
{{- if eq (empty .bucket.secret) (empty .bucket.credentials) }}{{ fail "bucket.url needs either bucket.secret or bucket.credentials" }}{{ end }}
{{- else if compact (values .bucket) }}{{ fail "the values of bucket need bucket.url" }}
{{- end }}
{{- if and .external.type (not (or .users.adminSecret .external.allowAnonymous)) }}
{{- fail "external.type would let anybody in: set users.adminSecret, or external.allowAnonymous" }}
{{- end }}
{{- if and (or .external.domain .external.annotations) (not .external.type) }}{{ fail "the values of external need external.type" }}{{ end }}
{{- if eq .external.type "LoadBalancer" }}
{{- if not .external.domain }}{{ fail "a LoadBalancer needs external.domain" }}{{ end }}
{{- else if .external.sourceRanges }}{{ fail "external.sourceRanges needs a LoadBalancer" }}
{{- end }}
{{- if and .monitoring.podMonitor .users.adminSecret (not (and .monitoring.secret .tls.secret)) }}
{{- fail "with users, monitoring.podMonitor needs monitoring.secret and tls.secret: nodes take no password over plain HTTP" }}
{{- end }}
{{- range $name, $_ := .settings }}
{{- if regexMatch "^(node-id|data-dir|join|dev|(raft|client|kafka|admin)-(host|port))$" $name }}
{{- fail (printf "settings.%s is the chart's to set" $name) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A pod that goes takes its replicas and its vote with it. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "walrus.name" .) }}
{{- if lt (int $.Values.replicas) (int .spec.replicas) }}
{{- fail (printf "%v pods are running: drain and remove the last nodes, then run kubectl scale, and then lower replicas" .spec.replicas) }}
{{- end }}
{{- end }}
