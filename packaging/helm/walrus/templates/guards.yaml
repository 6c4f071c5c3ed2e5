{{- /* The API server enforces these rules, so they also hold where no template sees the cluster: in a rollback, under helm template,
and in the middle of an update. docs/internals/adr/0069 has the reasons. */}}
{{- if include "walrus.guarded" . }}
{{- $name := include "walrus.name" . }}
{{- $ownPods := printf "selector: {matchLabels: %s}" (include "walrus.selector" .) }}
{{- template "walrus.policy" (list . "keep-members" $ownPods) }}
  paramKind: {apiVersion: v1, kind: Pod}
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], resourceNames: [{{ $name }}], operations: [CREATE, UPDATE]}
  matchConditions:
    - name: may-drop-pods
      expression: oldObject == null || object.spec.replicas < oldObject.spec.replicas
  variables:
    - name: node
      expression: "params.metadata.name.matches('^{{ $name }}-[0-9]+$') ? int(params.metadata.name.find('[0-9]+$')) + 1 : 0"
    - name: removed
      expression: >-
        params.status.?containerStatuses.orValue([]).exists(c, c.name == 'walrusd' && !c.ready &&
        [c.state, c.lastState].exists(s, s.?terminated.?exitCode.orValue(0) == 4 &&
        s.terminated.?message.orValue('').contains('was removed')))
    - name: unused  # walrusd has refused its settings on an empty volume, and is not running now
      expression: >-
        params.status.?containerStatuses.orValue([]).exists(c, c.name == 'walrusd' && !has(c.state.running) &&
        [has(c.state.terminated) ? c.state : c.lastState].exists(s, s.?terminated.?exitCode.orValue(0) == 2 &&
        s.terminated.?message.orValue('').contains('the volume has no data yet')))
  validations:
    - expression: variables.node <= object.spec.replicas || variables.removed || variables.unused
      messageExpression: >-
        'drain and remove node ' + string(variables.node) + ' before you lower replicas: pod ' + params.metadata.name +
        ' may have a vote and records. ' + (oldObject == null ? '' :
        '{{ include "walrus.undoAdvice" (list . "' + string(oldObject.spec.replicas) + '") }}')
{{- template "walrus.policy" (list . "wait-for-replicas" (printf "name: %s" $name)) }}
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  {{- template "walrus.matchRestarts" . }}
    - name: stale  # the API server still has the StatefulSet as it was when this policy was last deleted
      expression: >-
        !('walrus/guarded' in params.metadata.?annotations.orValue({})) ||
        !oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == params.metadata.uid)
    - name: abandoned  # the pod has the values of an update that never finished, and that has been replaced since
      expression: >-
        !(oldObject.metadata.labels[?'controller-revision-hash'].orValue('') in
        [params.status.?currentRevision.orValue(''), params.status.?updateRevision.orValue('')])
    - name: others  # the number of pods that are not abandoned
      expression: >-
        params.status.?currentReplicas.orValue(0) +
        (params.status.?currentRevision == params.status.?updateRevision ? 0 : params.status.?updatedReplicas.orValue(0))
  validations:
    # A pod may go if it is scaled away or does not run, if no pod serves anyway, or if all others are available.
    # Abandoned pods that are not ready do not wait for each other, as long as three or more other pods carry the cluster.
    - expression: >-
        variables.stale || int(oldObject.metadata.name.find('[0-9]+$')) >= params.spec.replicas ||
        !variables.ready && (!variables.running || params.status.?readyReplicas.orValue(0) == 0) ||
        !variables.ready && variables.abandoned && variables.others >= 3 && params.status.replicas == params.spec.replicas &&
        params.status.?availableReplicas.orValue(0) >= variables.others ||
        params.status.?availableReplicas.orValue(0) + (variables.ready ? 0 : 1) >= params.spec.replicas
      message: the update waits until all other pods are available
{{- template "walrus.policy" (list . "wait-for-pods" $ownPods) }}
  paramKind: {apiVersion: v1, kind: Pod}
  {{- template "walrus.matchRestarts" . }}
  validations:
    - expression: >-
        !variables.ready || !params.metadata.name.matches('^{{ $name }}-[0-9]+$') || !has(params.metadata.deletionTimestamp) &&
        params.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
      messageExpression: "'the update waits until pod ' + params.metadata.name + ' is ready'"
{{- end }}
