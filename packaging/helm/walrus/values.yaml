# The manual is docs/operating/kubernetes.md. The chart creates one Secret, with the join token; it uses the others that you name.
image:
  repository: walrus
  tag: ""                  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []          # names

replicas: 3                # drain and remove a node before you lower it
minReadySeconds: 30        # how long a restarted pod must be ready before the next one stops
admissionPolicies: true    # hold back updates and rollbacks that would cost the majority. They need rights outside the namespace
checkReplicas: true        # after a reinstallation, start no node while replicas is too low for the old volumes. It needs a Role
storage:                   # a later change takes the steps of docs/operating/kubernetes-changes.md
  size: 20Gi
  className: ""            # default: the cluster's
  wal:                     # a second volume, for the write-ahead logs
    size: ""               # 1Gi for each shard, or more
    className: ""
resources:                 # without a limit of memory, the request is the limit
  requests: {cpu: "2", memory: 1Gi}
shards: 1                  # half of the cores that it requests

tls:
  secret: ""               # with tls.crt, tls.key and ca.crt; turns TLS on, on all ports
  clientCaSecret: ""       # with ca.crt: certificates from this CA are logins
  certManager:             # in place of secret
    enabled: false
    issuerRef: {}          # default: a CA of this release. Another one must sign nothing but these nodes
    dnsNames: []           # beside those of the Services and of external.domain
    ipAddresses: []

users:
  adminSecret: ""          # with username and password of the first administrator; then everybody must log in
joinToken:                 # by which a pod with an empty volume proves that it may join
  secret: ""               # with the key token. Name one if Argo CD or helm template renders the chart
  create: true             # otherwise, the chart makes one

provisioning:              # a Job applies these after each installation and upgrade
  topics: []               # {name, partitions, replicas, config, deleteRecords}
  users: []                # {name, secret, key, bytesPerSecond, absent}
  acls: []                 # {user, operations, resource, name or prefix, deny, host, absent}
  # checkOutdated: true    # a Job asks the API whether newer values have replaced its own. It needs a Role. Default: as checkReplicas

bucket:
  url: ""                  # s3://NAME/PREFIX
  endpoint: ""
  region: ""
  secret: ""               # with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or
  credentials: ""          # another source, such as web-identity:URL with a serviceAccountName
  caSecret: ""             # with ca.crt, if no public CA has signed the server's certificate

external:                  # a Service for each pod, for Kafka clients outside of Kubernetes
  type: ""                 # LoadBalancer or NodePort
  domain: ""               # clients reach a pod as POD.DOMAIN; without it, a NodePort by the address of its machine
  firstNodePort: 30092     # of pod 0; the others follow
  bootstrap: false         # one more Service for all pods: NAME.DOMAIN, or the port before firstNodePort
  annotations: {}
  sourceRanges: []         # of a LoadBalancer
  allowAnonymous: false    # open the cluster without users.adminSecret

console:
  service: false           # NAME-console, on port 9190. An Ingress brings it, too
  annotations: {}          # of that Service
  ingress:
    host: ""               # turns it on
    className: ""
    tlsSecret: ""          # the certificate that browsers see
    annotations: {}
    allowAnonymous: false  # show the console without users.adminSecret

networkPolicy:
  internalPort: true       # only nodes reach the internal port
  enabled: false           # besides, close all ports but those of clients and the console
  clients: []              # peers that reach the Kafka and text ports; default: all
  admin: []                # peers that reach the console and /metrics; default: all

monitoring:
  podMonitor: false        # for the Prometheus Operator
  rules: false             # the alerts, as a PrometheusRule. They cover all clusters, so install them once
  dashboard: false         # a ConfigMap for Grafana's sidecar
  labels: {}               # by which your Prometheus selects the first two
  secret: ""               # with username and password of the user that scrapes

mirrorSecret: ""           # a Secret whose keys are the credentials files of mirrors
oidcSecret: ""             # a Secret that is mounted at /etc/walrus/oidc, for the files that settings oidc-* name

settings: {}               # any other setting of walrusd, such as default-partitions: 6
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

serviceAccountName: ""
commonLabels: {}           # of all objects and pods
podLabels: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
spreadBy: kubernetes.io/hostname  # or topology.kubernetes.io/zone, or another label of the machines
racks: true                # that machine or zone is a node's rack, so that replicas are spread like the pods

openShift: false           # leaves fsGroup for OpenShift to assign
podSecurityContext: {}     # fields that replace the chart's
containerSecurityContext: {}
clusterDomain: cluster.local
