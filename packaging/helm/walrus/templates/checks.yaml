{{- /* Values that would have no effect, or leave the cluster open by mistake. */}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,50}$" (include "walrus.name" .)) }}
{{- fail "the release's name must begin with a letter, and have at most 44 letters, digits and dashes" }}
{{- end }}
{{- $tls := include "walrus.tlsSecret" . }}
{{- with .Values }}
{{- if (.tls.certManager).enabled }}
{{- if .tls.secret }}{{ fail "set either tls.secret or tls.certManager.enabled" }}{{ end }}
{{- else if compact (values (.tls.certManager | default dict)) }}{{ fail "the values of tls.certManager need tls.certManager.enabled" }}
{{- end }}
{{- if and .tls.clientCaSecret (not $tls) }}{{ fail "tls.clientCaSecret needs tls.secret" }}{{ end }}
{{- if .bucket.url }}
{{- if not .bucket.endpoint }}{{ fail "bucket.url needs bucket.endpoint" }}{{ end }}
{{- if eq (empty .bucket.secret) (empty .bucket.credentials) }}{{ fail "bucket.url needs either bucket.secret or bucket.credentials" }}{{ end }}
{{- else if compact (values .bucket) }}{{ fail "the values of bucket need bucket.url" }}
{{- end }}
{{- if and .external.type (not (or .users.adminSecret .external.allowAnonymous)) }}
{{- fail "external.type would let anybody in: set users.adminSecret, or external.allowAnonymous" }}
{{- end }}
{{- if and (or .external.domain .external.annotations .external.bootstrap) (not .external.type) }}{{ fail "the values of external need external.type" }}{{ end }}
{{- if eq .external.type "LoadBalancer" }}
{{- if not .external.domain }}{{ fail "a LoadBalancer needs external.domain" }}{{ end }}
{{- else if .external.sourceRanges }}{{ fail "external.sourceRanges needs a LoadBalancer" }}
{{- end }}
{{- if and .monitoring.podMonitor .users.adminSecret (not (and .monitoring.secret $tls)) }}
{{- fail "with users, monitoring.podMonitor needs monitoring.secret and tls.secret: nodes take no password over plain HTTP" }}
{{- end }}
{{- if and (.storage.wal).className (not .storage.wal.size) }}{{ fail "storage.wal.className needs storage.wal.size" }}{{ end }}
{{- $console := .console | default dict }}
{{- if ($console.ingress).host }}
{{- if not (or .users.adminSecret $console.ingress.allowAnonymous) }}
{{- fail "console.ingress would let anybody in: set users.adminSecret, or console.ingress.allowAnonymous" }}
{{- end }}
{{- else if compact (values ($console.ingress | default dict)) }}{{ fail "the values of console.ingress need console.ingress.host" }}
{{- else if and $console.annotations (not $console.service) }}{{ fail "console.annotations needs console.service" }}
{{- end }}
{{- if and (or $console.service ($console.ingress).host) .users.adminSecret (not $tls) }}
{{- fail "with users, the console needs tls.secret or tls.certManager: nodes take no password over plain HTTP" }}
{{- end }}
{{- if and (or (.networkPolicy).clients (.networkPolicy).admin) (not .networkPolicy.enabled) }}
{{- fail "the values of networkPolicy need networkPolicy.enabled" }}
{{- end }}
{{- range list .commonLabels .podLabels }}
{{- if hasKey (. | default dict) "app.kubernetes.io/name" }}{{ fail "the label app.kubernetes.io/name is the chart's to set" }}{{ end }}
{{- end }}
{{- $provisioning := pick (.provisioning | default dict) "topics" "users" "acls" }}
{{- if and (or $provisioning.users $provisioning.acls) (not .users.adminSecret) }}
{{- fail "provisioning.users and provisioning.acls need users.adminSecret" }}
{{- end }}
{{- if and (compact (values $provisioning)) (eq (get .settings "tls-clients" | toString) "certificate") }}
{{- fail "provisioning logs in without a certificate, which settings.tls-clients forbids" }}
{{- end }}
{{- range $kind, $entries := $provisioning }}
{{- range $entries }}
{{- range compact (list .name .prefix .user) }}
{{- if hasPrefix "-" . }}{{ fail (printf "provisioning.%s: the name %s must not begin with a dash" $kind .) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- range $provisioning.users }}
{{- if not (or .secret .absent) }}{{ fail (printf "provisioning.users: %s needs a secret with its password" .name) }}{{ end }}
{{- end }}
{{- range $provisioning.acls }}
{{- if ne (len (compact (list .name .prefix))) (eq .resource "cluster" | ternary 0 1) }}
{{- fail (printf "provisioning.acls: an ACL of %s needs either name or prefix, and for the cluster neither" .user) }}
{{- end }}
{{- end }}
{{- range $name, $_ := .settings }}
{{- if regexMatch "^(node-id|data-dir|join|dev|(raft|client|kafka|admin)-(host|port))$" $name }}
{{- fail (printf "settings.%s is the chart's to set" $name) }}
{{- end }}
{{- end }}
{{- end }}
