{{- /* Lets the init container check-replicas compare the StatefulSet with the claims, and a provisioning Job see that it is outdated. */}}
{{- if dig "checkReplicas" true .Values.AsMap }}
{{- $name := include "walrus.name" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-check-replicas
  {{- template "walrus.labels" . }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-provision], verbs: [get]}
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
