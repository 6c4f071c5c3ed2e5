{{- /*
The arguments of scripts/provision. Each value is a word of its own, so no shell reads it. Each topic is a file of its own for
walrus-cli apply, and so are the ACLs that differ only in operations and absent. So a wrong entry stops no other, and a Job that
is outdated stops between them.
*/}}
{{- define "walrus.provisioningSteps" }}
{{- $steps := list }}
{{- range .topics }}
{{- $topic := dict "name" .name "config" (merge (pick . "partitions" "replicas") (.config | default dict)) }}
{{- $steps = append $steps (concat (list "topic" (dict "topics" (list $topic) | toJson)) (empty .deleteRecords | ternary list (list "--yes"))) }}
{{- end }}
{{- $deleted := list }}
{{- range .users }}{{ if .absent }}{{ $deleted = concat $deleted (list .name (trimPrefix "User:" .name)) }}{{ end }}{{ end }}
{{- range $index, $user := .users }}
{{- if .absent }}{{ $steps = append $steps (list "no_user" .name) }}
{{- else if has .name $deleted }}{{ $steps = append $steps (list "contradiction" "user" .name) }}
{{- else }}{{ $steps = append $steps (list "user" .name (printf "password-%d" $index) (.bytesPerSecond | default 0)) }}
{{- end }}
{{- end }}
{{- $files := dict }}
{{- range .acls }}
{{- $user := trimPrefix "User:" .user }}
{{- $key := list (empty .deny) $user .resource .name .prefix (.host | default "*") | toJson }}{{/* DENYs sort first */}}
{{- if and (not .absent) (not .deny) (has $user $deleted) }}{{ $steps = append $steps (list "skip" (toJson .)) }}
{{- else }}{{ $_ := set $files $key (append (get $files $key | default list) (empty .deny | ternary . (merge (dict "future_user" true) .))) }}
{{- end }}
{{- end }}
{{- range $acls := $files }}
{{- $functions := list }}
{{- range $acls }}{{ $functions = append $functions (eq (empty .absent) (empty .deny) | ternary "grant" "revoke") }}{{ end }}
{{- range uniq $functions }}{{ $steps = append $steps (list . (dict "acls" $acls | toJson)) }}{{ end }}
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
{{- $asksApi := include "walrus.jobAsksApi" . }}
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
the first as a hook, and install no hook of the kind "test". A rollback runs neither: it must not undo a revocation, or
shorten a retention.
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
    helm.sh/hook: {{ $repeats | ternary "test" "post-install,post-upgrade" }}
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
