{{- $external := .Values.external }}
{{- if $external.type }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "walrus.name" $) $ordinal }}
{{- $annotations := deepCopy $external.annotations }}
{{- with $external.domain }}
{{- $_ := set $annotations "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod .) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  annotations: {{ toJson $annotations }}
spec:
  type: {{ $external.type }}
  externalTrafficPolicy: Local  # keeps the client's address, for ACLs and the audit log
  publishNotReadyAddresses: true  # a node serves clients while its replicas catch up
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
  ports:
    - name: kafka
      port: 9094
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
