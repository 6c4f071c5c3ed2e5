# Generated from the Helm chart by packaging/helm/plain-manifest.
# Three nodes. Clients connect to walrus:9091, Kafka clients to walrus:9092.
# The console: kubectl port-forward walrus-0 9190, then http://127.0.0.1:9190/.
# The admission policies at the end need Kubernetes 1.30 and rights outside the namespace. The nodes run without them, too.
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: walrus
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: walrus}
  policyTypes: [Ingress]
  ingress:
    - from:  # only nodes reach the internal port
        - podSelector:
            matchLabels: {app.kubernetes.io/name: walrus}
    - ports: [{port: 1, endPort: 5999}, {port: 6001, endPort: 65535}, {protocol: UDP}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: walrus
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: walrus}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: walrus-provision
data:
  currentJob: none  # any other provisioning Job is outdated, and stops
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: walrus-check-replicas
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [walrus], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [walrus-provision], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: walrus-check-replicas
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: walrus-check-replicas}
subjects:
  - {kind: ServiceAccount, name: "default"}
---
apiVersion: v1
kind: Service
metadata:
  name: walrus
spec:
  selector: {app.kubernetes.io/name: walrus}
  ports:
    - {name: text, port: 9091}
    - {name: kafka, port: 9092}
---
apiVersion: v1
kind: Service
metadata:
  name: walrus-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # nodes must find each other to become ready
  selector: {app.kubernetes.io/name: walrus}
  ports:
    - {name: internal, port: 6000}
    - {name: admin, port: 9190}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: walrus
  annotations: {walrus/guarded: "true"}  # for the policy wait-for-replicas
spec:
  serviceName: walrus-nodes
  replicas: 3
  podManagementPolicy: Parallel  # the first three begin the cluster together
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: 0}  # a pod that is deleted during an update comes back with the new values
  minReadySeconds: 30  # leaders and clients come back to a node before the next one stops
  selector:
    matchLabels: {app.kubernetes.io/name: walrus}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: walrus
    spec:
      enableServiceLinks: false  # their variables would look like settings
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: "kubernetes.io/hostname"
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor  # a machine that takes no pod does not count as the emptiest
          labelSelector:
            matchLabels: {app.kubernetes.io/name: walrus}
      initContainers:
        - name: check-replicas
          image: walrus:0.5.0-dev
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError  # the pod's status says why it has exited
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources: {"requests":{"cpu":"2","memory":"1Gi"}}
          command:
            - bash
            - -c
            - |
              # shellcheck shell=bash
              # api_get PATH [QUERY]: prints what Kubernetes' API has at this path. The client is openssl, since the image has no other for HTTPS.
              # The status is 2 if the API denies access, and 1 after any other failure.
              api_get() {
                local credentials=/etc/walrus/api host=$$KUBERNETES_SERVICE_HOST response
                local verify=(-verify_ip "$$host")
                case $$host in
                  *:*) host=[$$host] ;;
                  *[!0-9.]*) verify=(-verify_hostname "$$host") ;;
                esac
                # HTTP/1.0 has no chunks.
                response=$$(
                  printf '%s\r\n' "GET $$1?pretty=false&$${2:-} HTTP/1.0" "Host: $$host" "Authorization: Bearer $$(<"$$credentials/token")" '' |
                    timeout 10 openssl s_client -quiet -verify_quiet -verify_return_error "$${verify[@]}" \
                      -CAfile "$$credentials/ca.crt" -no-CApath -no-CAstore -connect "$$host:$$KUBERNETES_SERVICE_PORT"
                ) || true
                if [[ $$response != HTTP/1.?\ 200* ]]; then
                  echo "GET $$1 has failed: $${response#*$$'\r\n\r\n'}" >&2
                  [[ $$response != HTTP/1.?\ 40[13]* ]] || return 2
                  return 1
                fi
                echo "$${response#*$$'\r\n\r\n'}"
              }
              #!/bin/bash
              # check-replicas NAME FILE: fails if the StatefulSet NAME is new and has too few pods for the volumes that an earlier one has left.
              # FILE is on this pod's volume, and has the uid of the last StatefulSet that passed. The chart puts api.sh before this script.
              set -eu
              name=$$1 file=$$2
              # exit_unchecked <status of api_get>: a node that has run must be able to restart while Kubernetes' API is down.
              # An empty volume could begin a second cluster, and a missing right would turn the check off for good.
              exit_unchecked() {
                local data
                data=$$(find "$${file%/*}" -mindepth 1 -maxdepth 1 -type d ! -name lost+found ! -name '.*')
                if [[ $$data && ($$1 != 2 || -e $$file) ]]; then
                  echo "check-replicas: cannot ask Kubernetes, so the node starts without this check" >&2 && exit 0
                fi
                echo "check-replicas: this volume is empty or was never checked. The pod must reach Kubernetes' API, with the rights to get the" \
                  "StatefulSet and list PersistentVolumeClaims (RoleBinding $$name-check-replicas). To start unchecked, set checkReplicas: false" >&2
                exit 1
              }
              failures=0
              until stateful_set=$$(api_get "/apis/apps/v1/namespaces/$$NAMESPACE/statefulsets/$$name") &&
                claims=$$(api_get "/api/v1/namespaces/$$NAMESPACE/persistentvolumeclaims" "labelSelector=app.kubernetes.io/name=$$name"); do
                status=$$?
                ((++failures < 3)) || exit_unchecked $$status
                sleep 1
              done
              # The first uid is the StatefulSet's own, and its spec comes before its status.
              first_value() { [[ $$stateful_set =~ \"$$1\":\"?([0-9a-f-]+) ]] && echo "$${BASH_REMATCH[1]}"; }
              uid=$$(first_value uid)
              replicas=$$(first_value replicas)
              ready=$$(first_value readyReplicas) || ready=0
              last=$$(echo "$$claims" | grep -oP "\"name\":\"data-$$name-\K[0-9]+(?=\")" | sort -n | tail -n 1)
              # A claim that is left over from a removed node must not stop a cluster that runs, or has run, under this StatefulSet.
              ! grep -qsxF "$$uid" "$$file" || exit 0
              if ((ready == 0 && last >= replicas)); then
                echo "check-replicas: the volumes belong to a cluster of $$((last + 1)) nodes, but replicas is $$replicas: set replicas=$$((last + 1))." \
                  "If node $$((last + 1)) was removed or has never joined, delete the claim data-$$name-$$last instead" >&2
                exit 1
              fi
              echo "$$uid" >"$$file" || true # a node starts on a full disk, too
            - check-replicas
          args: [walrus, /var/lib/walrus/statefulset-uid]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
          volumeMounts:
            - {name: api, mountPath: /etc/walrus/api, readOnly: true}
            - {name: data, mountPath: /var/lib/walrus}
      containers:
        - name: walrusd
          image: walrus:0.5.0-dev
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError  # the pod's status says why it has exited
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: NODE_DOMAIN
              value: walrus-nodes.$(NAMESPACE).svc
            - name: NODE_POD_ADDRESS
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: WALRUS_JOIN
              value: walrus-0.$(NODE_DOMAIN):6000,walrus-1.$(NODE_DOMAIN):6000,walrus-2.$(NODE_DOMAIN):6000
            - {name: WALRUS_CLUSTER_NAME, value: "$(NAMESPACE)/walrus"}
            - {name: WALRUS_SHARDS, value: "1"}
            - name: WALRUS_MEMORY_BYTES
              valueFrom:
                resourceFieldRef: {containerName: walrusd, resource: limits.memory}
            - name: WALRUS_RACK
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          ports:
            - {name: text, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            - {name: admin, containerPort: 9190}
            - {name: internal, containerPort: 6000}
          startupProbe:  # a restore or a recovery has an hour to open the port
            tcpSocket: {port: admin}
            periodSeconds: 2
            failureThreshold: 1800
          readinessProbe:  # a rolling update goes on only when this node has all its replicas again
            httpGet: {path: "/readyz?replicas", port: admin}
            periodSeconds: 2
          livenessProbe:  # not /readyz: a restart does not bring a lost majority back
            tcpSocket: {port: admin}
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: "2"
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/walrus}
      volumes:
        - name: api  # only the init containers get a token
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: walrus.keep-members
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: Pod}
  matchConstraints:
    resourceRules:
      - {apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], resourceNames: [walrus], operations: [CREATE, UPDATE]}
  matchConditions:
    - name: may-drop-pods
      expression: oldObject == null || object.spec.replicas < oldObject.spec.replicas
  variables:
    - name: node
      expression: "params.metadata.name.matches('^walrus-[0-9]+$') ? int(params.metadata.name.find('[0-9]+$')) + 1 : 0"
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
        'If the revision BAD added pods with a wrong value, keep the pods and return to the values of the revision GOOD: helm rollback walrus BAD -n NAMESPACE --no-hooks && helm get values walrus -n NAMESPACE --revision GOOD -o yaml >good.yaml && helm upgrade walrus CHART -n NAMESPACE -f good.yaml --set replicas=' + string(oldObject.spec.replicas) + ' (see docs/operating/kubernetes-changes.md)')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: walrus.wait-for-replicas
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: walrus}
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
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: walrus.wait-for-pods
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: v1, kind: Pod}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: walrus}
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
  validations:
    - expression: >-
        !variables.ready || !params.metadata.name.matches('^walrus-[0-9]+$') || !has(params.metadata.deletionTimestamp) &&
        params.status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'True')
      messageExpression: "'the update waits until pod ' + params.metadata.name + ' is ready'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: walrus.keep-members
spec:
  policyName: walrus.keep-members
  validationActions: [Deny]
  paramRef:
    selector: {matchLabels: {app.kubernetes.io/name: walrus}}
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: walrus.wait-for-replicas
spec:
  policyName: walrus.wait-for-replicas
  validationActions: [Deny]
  paramRef:
    name: walrus
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: walrus.wait-for-pods
spec:
  policyName: walrus.wait-for-pods
  validationActions: [Deny]
  paramRef:
    selector: {matchLabels: {app.kubernetes.io/name: walrus}}
    parameterNotFoundAction: Allow
