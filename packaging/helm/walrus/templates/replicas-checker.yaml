{{- /* Lets the init container check-replicas compare the StatefulSet with the claims, and a provisioning Job see that it is outdated. */}}
{{- $checksReplicas := dig "checkReplicas" true .Values.AsMap }}
{{- if or $checksReplicas (include "walrus.jobAsksApi" .) }}
{{- $name := include "walrus.name" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-check-replicas
  {{- template "walrus.labels" . }}
rules:
  {{- if $checksReplicas }}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  {{- end }}
  {{- if include "walrus.jobAsksApi" . }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-provision], verbs: [get]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-check-replicas
  {{- template "walrus.labels" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-check-replicas}
subjects:
  - {kind: ServiceAccount, name: {{ include "walrus.serviceAccount" . | default "default" | quote }}}
{{- end }}
