# Generated from the Helm chart by packaging/helm/plain-manifest.
# Three nodes. Clients connect to walrus:9091, Kafka clients to walrus:9092.
# The console: kubectl port-forward walrus-0 9190, then http://127.0.0.1:9190/.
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
spec:
  serviceName: walrus-nodes
  replicas: 3
  podManagementPolicy: Parallel  # the first three begin the cluster together
  updateStrategy: {type: RollingUpdate}
  minReadySeconds: 30  # leaders and clients come back to a node before the next one stops
  selector:
    matchLabels: {app.kubernetes.io/name: walrus}
  template:
    metadata:
      labels: {app.kubernetes.io/name: walrus}
    spec:
      enableServiceLinks: false  # their variables would look like settings
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app.kubernetes.io/name: walrus}
      containers:
        - name: walrusd
          image: walrus:0.3.0-dev
          imagePullPolicy: IfNotPresent
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: NODE_DOMAIN
              value: walrus-nodes.$(NAMESPACE).svc
            - name: WALRUS_JOIN
              value: walrus-0.$(NODE_DOMAIN):6000,walrus-1.$(NODE_DOMAIN):6000,walrus-2.$(NODE_DOMAIN):6000
            - {name: WALRUS_SHARDS, value: "1"}
          ports:
            - {name: text, containerPort: 9091}
            - {name: kafka, containerPort: 9092}
            - {name: admin, containerPort: 9190}
            - {name: internal, containerPort: 6000}
          readinessProbe:  # a rolling update goes on only when this node has all its replicas again
            httpGet: {path: "/readyz?replicas", port: admin}
            periodSeconds: 2
          livenessProbe:  # not /readyz: a restart does not bring a lost majority back
            tcpSocket: {port: admin}
            failureThreshold: 6
          resources:
            requests:
              cpu: "2"
              memory: 1Gi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/walrus}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
