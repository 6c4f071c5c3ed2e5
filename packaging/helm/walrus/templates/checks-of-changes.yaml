{{- /* Refuses a change before any of it is applied. Only helm install and helm upgrade can look at the cluster; see guards.yaml. */}}
{{- $name := include "walrus.name" . }}
{{- $replicas := int .Values.replicas }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $running := int .spec.replicas }}

{{- /* A pod that goes takes its replicas and its vote with it. A node that was removed exits, and says so.
So does one that has refused its settings on an empty volume. */}}
{{- range $ordinal := untilStep $replicas $running 1 }}
{{- $mayGo := false }}
{{- range dig "status" "containerStatuses" list (lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $ordinal)) }}
{{- $exit := .state.terminated | default .lastState.terminated | default dict }}
{{- if and (not .ready) (eq (int $exit.exitCode) 4) (contains "was removed" (toString $exit.message)) }}{{ $mayGo = true }}{{ end }}
{{- if and (not (hasKey .state "running")) (eq (int $exit.exitCode) 2) (contains "the volume has no data yet" (toString $exit.message)) }}
{{- $mayGo = true }}
{{- end }}
{{- end }}
{{- if not $mayGo }}
{{- fail (printf "%d pods are running: drain and remove node %d before you lower replicas, and first any later node. %s" $running (add1 $ordinal) (include "walrus.undoAdvice" (list $ $running))) }}
{{- end }}
{{- end }}

{{- /* Without the policies, the controller stops the last pod whatever the state of those before it. */}}
{{- $policy := printf "%s.wait-for-pods" (include "walrus.clusterWideName" $) }}
{{- if not (and (include "walrus.guarded" $) (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" $policy)) }}
{{- $down := "" }}
{{- range $ordinal := until (min $replicas $running | int) }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $ordinal) }}
{{- $ready := false }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $ready = true }}{{ end }}
{{- end }}
{{- if not $ready }}{{ $down = printf "%s-%d" $name $ordinal }}
{{- else if $down }}{{ fail (printf "pod %s is not ready, and an update would stop a second one: bring it back first" $down) }}
{{- end }}
{{- end }}
{{- end }}

{{- $sizes := dict }}
{{- range .spec.volumeClaimTemplates }}{{ $_ := set $sizes .metadata.name (include "walrus.bytes" .spec.resources.requests.storage) }}{{ end }}
{{- range $volume, $claim := include "walrus.claims" $ | fromYaml }}
{{- if ne (get $sizes $volume) (include "walrus.bytes" $claim.size) }}
{{- fail (printf "Kubernetes allows no change of the volume %s in a StatefulSet: see docs/operating/kubernetes-changes.md, which replaces it with kubectl delete --cascade=orphan" $volume) }}
{{- end }}
{{- end }}

{{- $restores := contains "--restore-from=" (toJson (first .spec.template.spec.containers).args) }}
{{- if and (hasKey $.Values.settings "restore-from") (not $restores) .status.readyReplicas }}
{{- fail "settings.restore-from begins a new cluster, and this one is running: install a new release" }}
{{- end }}

{{- else }}
{{- $nodes := 0 }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name }}
{{- $nodes = regexFind "[0-9]+$" .metadata.name | atoi | add1 | max $nodes }}
{{- end }}
{{- end }}
{{- if gt $nodes $replicas }}
{{- fail (printf "the volumes belong to a cluster of %d nodes, but replicas is %d: set replicas=%d. If node %d was removed or has never joined, delete the claim data-%s-%d instead" $nodes $replicas $nodes $nodes $name (sub $nodes 1)) }}
{{- end }}
{{- end }}
