{{/* A policy's binding, and the policy up to its rules. Takes the root, the policy's name, and the objects that are its parameters. */}}
{{- define "walrus.policy" }}
{{- $root := index . 0 }}
{{- $name := printf "%s.%s" (include "walrus.clusterWideName" $root) (index . 1) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  {{- template "walrus.labels" $root }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote $root.Release.Namespace }}}}}
  paramRef:
    {{ index . 2 }}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  {{- template "walrus.labels" $root }}
spec:
  failurePolicy: Fail
{{- end }}

{{/* Matches the StatefulSet controller's deletion of a pod. A controller manager without --use-service-account-credentials may have any
name. Its request is then told from those of kubectl and of the garbage collector by having no propagation policy. */}}
{{- define "walrus.matchRestarts" }}
  matchConstraints:
    objectSelector:
      matchLabels: {{ include "walrus.selector" . }}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [DELETE]}
  matchConditions:
    - name: not-yet-stopping
      expression: "!has(oldObject.metadata.deletionTimestamp)"
    - name: by-the-statefulset-controller
      expression: >-
        request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller' ||
        !has(request.options.propagationPolicy) &&
        (request.userInfo.username == 'system:kube-controller-manager' || !request.userInfo.username.startsWith('system:'))
  variables:
    - name: ready
      expression: oldObject.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
    - name: running
      expression: oldObject.status.?containerStatuses.orValue([]).exists(c, c.name == 'walrusd' && has(c.state.running))
{{- end }}

{{/* The end of a refusal of fewer replicas. Takes the root and the number of pods that there are.
Helm 3 computes an upgrade from the last revision even if that was a refused rollback, so the command first returns to the one that runs. */}}
{{- define "walrus.undoAdvice" }}
{{- $release := (first .).Release.Name -}}
If the revision BAD added pods with a wrong value, keep the pods and return to the values of the revision GOOD:
{{- "" }} helm rollback {{ $release }} BAD -n NAMESPACE --no-hooks &&
{{- "" }} helm get values {{ $release }} -n NAMESPACE --revision GOOD -o yaml >good.yaml &&
{{- "" }} helm upgrade {{ $release }} CHART -n NAMESPACE -f good.yaml --set replicas={{ last . }}
{{- "" }} (see docs/operating/kubernetes-changes.md)
{{- end }}
