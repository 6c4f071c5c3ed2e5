{{/* helm upgrade --reuse-values ignores the defaults of a newer values.yaml, so templates expect newer values to be missing. */}}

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

{{/* A size in bytes, since Kubernetes stores 1.5Gi as 1536Mi. */}}
{{- define "walrus.bytes" }}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x400 "Mi" 0x100000 "Gi" 0x40000000 "Ti" 0x10000000000 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .)) | int64 }}
{{- end }}

{{/* The first three pods, so that adding more restarts none. */}}
{{- define "walrus.join" -}}
{{- range $ordinal := until (min .Values.replicas 3 | int) }}
{{- if $ordinal }},{{ end }}{{ include "walrus.name" $ }}-{{ $ordinal }}.$(NODE_DOMAIN):6000
{{- end }}
{{- end }}

{{/* Objects outside of namespaces have the namespace in their name. */}}
{{- define "walrus.clusterWideName" -}}
{{ .Release.Namespace }}.{{ include "walrus.name" . }}
{{- end }}

{{/* The labels in an object's metadata, if there are any. */}}
{{- define "walrus.labels" }}
{{- with .Values.commonLabels }}
  labels: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The name of the Secret with the nodes' certificate, or nothing without TLS. */}}
{{- define "walrus.tlsSecret" -}}
{{ if (.Values.tls.certManager).enabled }}{{ include "walrus.name" . }}-certificate{{ else }}{{ .Values.tls.secret }}{{ end }}
{{- end }}

{{/* Not empty if the API server enforces the policies of guards.yaml. */}}
{{- define "walrus.guarded" -}}
{{ if and (dig "admissionPolicies" true .Values.AsMap) (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}true{{ end }}
{{- end }}

{{/* Where a pod finds its rack: in the name of its "machine", in a "label" of its own, in the "api", or nowhere. */}}
{{- define "walrus.rackSource" }}
{{- $wanted := and (dig "racks" true .Values.AsMap) (not (hasKey .Values.settings "rack")) }}
{{- range .Values.extraEnv }}{{ if eq .name "WALRUS_RACK" }}{{ $wanted = false }}{{ end }}{{ end }}
{{- if not $wanted }}
{{- else if eq .Values.spreadBy "kubernetes.io/hostname" }}machine
{{- else if and (eq .Values.spreadBy "topology.kubernetes.io/zone") (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) }}label
{{- else }}api
{{- end }}
{{- end }}

{{- define "walrus.serviceAccount" -}}
{{ .Values.serviceAccountName | default (ternary (include "walrus.name" .) "" (eq (include "walrus.rackSource" .) "api")) }}
{{- end }}

{{/* Not empty if a provisioning Job asks the API whether it is outdated. Unless that is chosen, it follows checkReplicas, since both need a Role. */}}
{{- define "walrus.jobAsksApi" }}
{{- if dig "provisioning" "checkOutdated" (dig "checkReplicas" true .Values.AsMap) .Values.AsMap }}true{{ end }}
{{- end }}

{{/* The Secret with the join token; empty if there is none. */}}
{{- define "walrus.joinTokenSecret" -}}
{{- $values := .Values.joinToken | default dict }}
{{- if $values.secret }}{{ $values.secret }}{{ else if dig "create" true $values }}{{ include "walrus.name" . }}-join-token{{ end }}
{{- end }}

{{/* The kubelet counts a pod's page cache as used memory, and may evict a pod that has no limit for it. */}}
{{- define "walrus.resources" }}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- with ($resources.requests).memory }}
{{- $_ := set $resources "limits" (merge ($resources.limits | default dict) (dict "memory" .)) }}
{{- end }}
{{- toYaml $resources }}
{{- end }}
