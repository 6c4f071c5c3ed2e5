{{- /* An upgrade keeps the token. Where no template sees the cluster it changes each time, and the nodes read it again. */}}
{{- $name := include "walrus.joinTokenSecret" . }}
{{- if and $name (not (.Values.joinToken).secret) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- template "walrus.labels" . }}
data:
  token: {{ dig "data" "token" (randAlphaNum 48 | b64enc) (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- end }}
