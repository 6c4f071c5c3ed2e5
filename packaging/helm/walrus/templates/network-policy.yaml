{{- $closesAll := (.Values.networkPolicy).enabled }}
{{- if or $closesAll (dig "internalPort" true (.Values.networkPolicy | default dict)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "walrus.name" . }}
  {{- template "walrus.labels" . }}
spec:
  podSelector:
    matchLabels: {{ include "walrus.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - from:  # only nodes reach the internal port
        - podSelector:
            matchLabels: {{ include "walrus.selector" . }}
    {{- if not $closesAll }}
    - ports: [{port: 1, endPort: 5999}, {port: 6001, endPort: 65535}, {protocol: UDP}]
    {{- else }}
    - ports: [{port: 9091}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "walrus.name" . }}-provision}
    - ports: [{port: 9091}, {port: 9092}]
      {{- with .Values.networkPolicy.clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{port: 9190}]
      {{- with .Values.networkPolicy.admin }}
      from: {{ toJson . }}
      {{- end }}
    {{- if .Values.external.type }}
    - ports: [{port: 9094}]
    {{- end }}
    {{- end }}
{{- end }}
