{{- /* What identifies an ACL, apart from its operation. */}}
{{- define "walrus.aclKey" }}
{{- list (trimPrefix "User:" .user) .resource .name .prefix (empty .deny) (.host | default "*") | toJson }}
{{- end }}

{{- /* The operations that "all" removes: itself, and each one that no other entry asks for. Takes the absent entry and all entries. */}}
{{- define "walrus.allUnwanted" }}
{{- $operations := splitList " " "read write create delete alter describe cluster_action describe_configs alter_configs idempotent_write" }}
{{- range last . }}
{{- if and (not .absent) (eq (include "walrus.aclKey" .) (include "walrus.aclKey" (first $))) }}
{{- range join "," .operations | splitList "," }}{{ $operations = without $operations (snakecase (trim .)) }}{{ end }}
{{- end }}
{{- end }}
{{- prepend $operations "all" | join "," }}
{{- end }}

{{- /* The arguments of scripts/provision. Each value is a word of its own, so no shell reads it. */}}
{{- define "walrus.provisioningSteps" }}
{{- $steps := list }}
{{- range .topics }}
{{- $step := list "topic" .name }}
{{- range $name, $value := merge (pick . "partitions" "replicas") (.config | default dict) }}
{{- $whole := and (kindIs "float64" $value) (eq (floor $value) $value) }}
{{- $step = append $step (printf "%s=%v" $name (ternary (int64 $value) $value $whole)) }}
{{- end }}
{{- $steps = append $steps $step }}
{{- end }}
{{- $deleted := list }}
{{- range .users }}{{ if .absent }}{{ $deleted = concat $deleted (list .name (trimPrefix "User:" .name)) }}{{ end }}{{ end }}
{{- range $index, $user := .users }}
{{- if .absent }}{{ $steps = append $steps (list "no_user" .name) }}
{{- else if has .name $deleted }}{{ $steps = append $steps (list "contradiction" "user" .name) }}
{{- else }}{{ $steps = append $steps (list "user" .name (printf "password-%d" $index) (.bytesPerSecond | default 0)) }}
{{- end }}
{{- end }}
{{- $revoked := dict }}
{{- range $acl := .acls }}
{{- if ne (empty .absent) (empty .deny) }}
{{- range join "," .operations | splitList "," }}{{ $_ := set $revoked (print (include "walrus.aclKey" $acl) (snakecase (trim .))) true }}{{ end }}
{{- end }}
{{- end }}
{{- range $acl := .acls }}
{{- $function := print (empty .absent | ternary "" "no_") (empty .deny | ternary "allow" "deny") }}
{{- if and (eq $function "allow") (has (trimPrefix "User:" .user) $deleted) }}{{ $function = "skip" }}{{ end }}
{{- $flags := compact (list (.host | default "*" | eq "*" | ternary "" (printf "--host=%s" .host))) }}
{{- $resource := compact (list (print .resource (empty .prefix | ternary "" "s")) .name .prefix) }}
{{- range join "," .operations | splitList "," }}
{{- $operations := snakecase (trim .) }}
{{- $contradicts := and (has $function (list "allow" "no_deny")) (hasKey $revoked (print (include "walrus.aclKey" $acl) $operations)) }}
{{- if and $acl.absent (eq $operations "all") }}{{ $operations = include "walrus.allUnwanted" (list $acl $.acls) }}{{ end }}
{{- $steps = append $steps (concat (list (ternary "contradiction" $function $contradicts)) $flags (list $acl.user $operations) $resource) }}
{{- end }}
{{- end }}
{{- range $steps }}
- "{{ len . }}"
{{- range . }}
- {{ include "walrus.literal" . }}
{{- end }}
{{- end }}
{{- end }}

{{- $name := include "walrus.name" . }}
{{- $wanted := .Values.provisioning | default dict }}
{{- $tls := include "walrus.tlsSecret" . }}
{{- $asksApi := dig "checkReplicas" true .Values.AsMap }}
{{- $job := "" }}
{{- if or $wanted.topics $wanted.users $wanted.acls }}
{{- $job = printf "%s-%s" $name (list .Values .Chart.Version | toJson | sha256sum | trunc 8) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-provision
  {{- template "walrus.labels" . }}
data:
  currentJob: {{ $job | default "none" }}  # any other provisioning Job is outdated, and stops
{{- /*
kubectl apply neither changes a Job nor repeats one that has finished. So each set of values has two. The first stays, and
shows the result. The second is deleted when it ends, so that every kubectl apply creates it again. Helm and Argo CD repeat
the first as a hook, and install no hook of the kind "test".
*/}}
{{- range $repeats := empty $job | ternary list (list false true) }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job }}{{ if $repeats }}-2{{ end }}
  {{- template "walrus.labels" . }}
  annotations:
    helm.sh/hook: {{ $repeats | ternary "test" "post-install,post-upgrade,post-rollback" }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- if $repeats }}
  backoffLimit: 100000  # a failed Job would be deleted, too
  ttlSecondsAfterFinished: 0
  {{- else }}
  backoffLimit: 2
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 86400
  {{- end }}
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" (printf "%s-provision" $name)) (.Values.commonLabels | default dict) | toJson }}
    spec:
      {{- include "walrus.pod" . | trim | nindent 6 }}
      restartPolicy: {{ $repeats | ternary "OnFailure" "Never" }}
      containers:
        - name: provision
          {{- include "walrus.container" . | trim | nindent 10 }}
          command: [bash, -c, {{ include "walrus.literal" (print (.Files.Get "scripts/api.sh") (.Files.Get "scripts/provision")) }}, provision]
          args:
            {{- include "walrus.provisioningSteps" $wanted | trim | nindent 12 }}
          env:
            {{- include "walrus.nodeDomain" . | trim | nindent 12 }}
            - {name: JOB, value: {{ $job }}}
            {{- if $repeats }}
            - {name: REPEATS, value: "1"}
            {{- end }}
            {{- if $asksApi }}
            - {name: CONFIG_MAP, value: {{ $name }}-provision}
            {{- end }}
            - name: WALRUS_ADDR
              value: {{ include "walrus.join" . | replace ":6000" ":9091" }}
            {{- if $tls }}
            - {name: WALRUS_TLS_CA, value: /etc/walrus/tls/ca.crt}
            {{- end }}
            {{- with .Values.users.adminSecret }}
            {{- include "walrus.fromSecret" (list "WALRUS_USER" . "username") | trim | nindent 12 }}
            {{- include "walrus.fromSecret" (list "WALRUS_PASSWORD" . "password") | trim | nindent 12 }}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {cpu: "1", memory: 256Mi}
          volumeMounts:
            - {name: inputs, mountPath: /etc/walrus/provision, readOnly: true}
            {{- if $asksApi }}
            - {name: api, mountPath: /etc/walrus/api, readOnly: true}
            {{- end }}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/walrus/tls, readOnly: true}
            {{- end }}
      volumes:
        - name: inputs
          projected:
            sources:
              - configMap: {name: {{ $name }}-provision}
              {{- range $index, $user := $wanted.users }}
              {{- if not .absent }}
              - secret:
                  name: {{ quote .secret }}
                  optional: true  # or the pod would not start, and revoke nothing
                  items: [{key: {{ .key | default "password" | quote }}, path: password-{{ $index }}}]
              {{- end }}
              {{- end }}
        {{- if $asksApi }}
        - name: api
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- if $tls }}
        - name: tls
          secret:
            secretName: {{ quote $tls }}
            items: [{key: ca.crt, path: ca.crt}]  # never the nodes' key
        {{- end }}
{{- end }}
{{- end }}
