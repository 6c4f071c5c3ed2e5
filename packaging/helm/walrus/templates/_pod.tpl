{{/* What the pods of the nodes and of the provisioning Job have in common. */}}
{{- define "walrus.pod" }}
{{- range $name, $value := pick .Values "priorityClassName" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $name }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- with include "walrus.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
enableServiceLinks: false  # their variables would look like settings
automountServiceAccountToken: false
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not .Values.openShift }}{{ $_ := set $context "fsGroup" 10001 }}{{ end }}
{{- template "walrus.securityContext" (list $context .Values.podSecurityContext) }}
{{- end }}

{{/* What all containers have in common. */}}
{{- define "walrus.container" }}
image: {{ .Values.image.repository }}:{{ include "walrus.text" (.Values.image.tag | default .Chart.AppVersion) }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError  # the pod's status says why it has exited
{{- $context := dict "readOnlyRootFilesystem" true "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL")) }}
{{- template "walrus.securityContext" (list $context .Values.containerSecurityContext) }}
{{- end }}

{{/* Takes the chart's fields and the user's, which replace them. */}}
{{- define "walrus.securityContext" }}
{{- range $name, $value := last . }}{{ $_ := set (first $) $name $value }}{{ end }}
securityContext:
  {{- toYaml (first .) | nindent 2 }}
{{- end }}

{{/* A word of a command. Kubernetes would replace $(NAME) in it, and turns $$ into $. */}}
{{- define "walrus.literal" -}}
{{ include "walrus.text" . | replace "$" "$$" | toJson }}
{{- end }}

{{/* The size and class of each volume of a pod, by its name. */}}
{{- define "walrus.claims" }}
data: {{ pick .Values.storage "size" "className" | toJson }}
{{- if (.Values.storage.wal).size }}
wal: {{ toJson .Values.storage.wal }}
{{- end }}
{{- end }}

{{/* An init container that may ask Kubernetes' API, up to its arguments. Takes the root and the name of its script. */}}
{{- define "walrus.initContainer" }}
{{- $root := first . -}}
- name: {{ last . }}
  {{- include "walrus.container" $root | trim | nindent 2 }}
  resources: {{ toJson $root.Values.resources }}
  command:
    - bash
    - -c
    - |
      {{- print ($root.Files.Get "scripts/api.sh") ($root.Files.Get (print "scripts/" (last .))) | replace "$" "$$" | replace "\n\n" "\n" | trim | nindent 6 }}
    - {{ last . }}
{{- end }}
