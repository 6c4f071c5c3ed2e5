{{- define "walrus.fromSecret" }}
- name: {{ index . 0 }}
  valueFrom:
    secretKeyRef: {name: {{ index . 1 | quote }}, key: {{ index . 2 }}}
{{- end }}

{{- define "walrus.fromField" }}
- name: {{ index . 0 }}
  valueFrom:
    fieldRef: {fieldPath: {{ index . 1 }}}
{{- end }}

{{- define "walrus.nodeDomain" }}
{{- template "walrus.fromField" (list "NAMESPACE" "metadata.namespace") }}
- name: NODE_DOMAIN
  value: {{ include "walrus.name" . }}-nodes.$(NAMESPACE).svc
{{- end }}

{{- define "walrus.environment" }}
{{- template "walrus.nodeDomain" . }}
{{- template "walrus.fromField" (list "NODE_POD_ADDRESS" "status.podIP") }}
{{- if gt (int .Values.replicas) 1 }}
- name: WALRUS_JOIN
  value: {{ include "walrus.join" . }}
{{- end }}
{{- $named := false }}
{{- range .Values.extraEnv }}{{ if eq .name "WALRUS_CLUSTER_NAME" }}{{ $named = true }}{{ end }}{{ end }}
{{- if not $named }}
- {name: WALRUS_CLUSTER_NAME, value: "$(NAMESPACE)/{{ include "walrus.name" . }}"}
{{- end }}
{{- with .Values }}
- {name: WALRUS_SHARDS, value: {{ quote .shards }}}
{{- if or ((.resources).limits).memory ((.resources).requests).memory }}
- name: WALRUS_MEMORY_BYTES
  valueFrom:
    resourceFieldRef: {containerName: walrusd, resource: limits.memory}
{{- end }}
{{- if (.storage.wal).size }}
- {name: WALRUS_WAL_DIR, value: /var/lib/walrus-wal}
{{- end }}

{{- $rack := include "walrus.rackSource" $ }}
{{- if eq $rack "machine" }}
{{- template "walrus.fromField" (list "WALRUS_RACK" "spec.nodeName") }}
{{- else if $rack }}
{{- template "walrus.fromField" (list "WALRUS_RACK" (printf "metadata.labels['%s']" .spreadBy | quote)) }}
- {name: NODE_RACK_FILE, value: /etc/walrus/rack/name}
{{- end }}

{{- if or (.console).service ((.console).ingress).host }}
{{- $service := printf "%s-console" (include "walrus.name" $) }}
{{- $names := list $service ((.console).ingress).host }}
{{- range list "" ".svc" (printf ".svc.%s" (.clusterDomain | default "cluster.local")) }}
{{- $names = append $names (printf "%s.$(NAMESPACE)%s" $service .) }}
{{- end }}
- {name: WALRUS_HTTP_NAMES, value: {{ compact $names | join "," | quote }}}
{{- end }}

{{- if include "walrus.tlsSecret" $ }}
- {name: WALRUS_TLS_CERT, value: /etc/walrus/tls/tls.crt}
- {name: WALRUS_TLS_KEY, value: /etc/walrus/tls/tls.key}
- {name: WALRUS_TLS_CA, value: /etc/walrus/tls/ca.crt}
{{- end }}
{{- if .tls.clientCaSecret }}
- {name: WALRUS_TLS_CLIENT_CA, value: /etc/walrus/client-ca/ca.crt}
{{- end }}

{{- if include "walrus.joinTokenSecret" $ }}
- {name: WALRUS_JOIN_TOKEN_FILE, value: /etc/walrus/join/token}
{{- end }}
{{- with .users.adminSecret }}
{{- template "walrus.fromSecret" (list "ADMIN_NAME" . "username") }}
{{- template "walrus.fromSecret" (list "ADMIN_PASSWORD" . "password") }}
- {name: WALRUS_ADMIN_USER, value: "$(ADMIN_NAME):$(ADMIN_PASSWORD)"}
- {name: WALRUS_REQUIRE_LOGIN, value: "true"}
{{- end }}

{{- if .bucket.url }}
- {name: WALRUS_BUCKET, value: {{ quote .bucket.url }}}
- {name: WALRUS_BUCKET_ENDPOINT, value: {{ quote .bucket.endpoint }}}
- {name: WALRUS_BUCKET_CREDENTIALS, value: {{ .bucket.credentials | default "env" | quote }}}
{{- end }}
{{- with .bucket.region }}
- {name: WALRUS_BUCKET_REGION, value: {{ quote . }}}
{{- end }}
{{- if .bucket.caSecret }}
- {name: WALRUS_BUCKET_CA, value: /etc/walrus/bucket-ca/ca.crt}
{{- end }}
{{- with .bucket.secret }}
{{- template "walrus.fromSecret" (list "AWS_ACCESS_KEY_ID" . "AWS_ACCESS_KEY_ID") }}
{{- template "walrus.fromSecret" (list "AWS_SECRET_ACCESS_KEY" . "AWS_SECRET_ACCESS_KEY") }}
{{- end }}

{{- if .external.type }}
{{- if .external.domain }}
{{- template "walrus.fromField" (list "POD_NAME" "metadata.name") }}
- {name: NODE_EXTERNAL_HOST, value: "$(POD_NAME).{{ .external.domain }}"}
{{- else }}
{{- template "walrus.fromField" (list "NODE_EXTERNAL_HOST" "status.hostIP") }}
{{- end }}
{{- if eq .external.type "NodePort" }}
- {name: NODE_EXTERNAL_FIRST_PORT, value: {{ quote .external.firstNodePort }}}
{{- end }}
{{- end }}

{{- if .mirrorSecret }}
- {name: WALRUS_MIRROR_CREDENTIALS_DIR, value: /etc/walrus/mirrors}
{{- end }}

{{- with .extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end }}
