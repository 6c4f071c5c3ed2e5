# The manual is docs/operating/kubernetes.md. The chart creates no Secret; it uses those that you name.
image:
  repository: walrus
  tag: ""                  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []          # names

replicas: 3                # drain and remove a node before you lower it
storage:                   # Kubernetes allows no change of these after the installation
  size: 20Gi
  className: ""            # default: the cluster's
resources:
  requests: {cpu: "2", memory: 1Gi}
shards: 1                  # half of the cores that it requests

tls:
  secret: ""               # with tls.crt, tls.key and ca.crt; turns TLS on, on all ports
  clientCaSecret: ""       # with ca.crt: certificates from this CA are logins

users:
  adminSecret: ""          # with username and password of the first administrator; then everybody must log in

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
  annotations: {}
  sourceRanges: []         # of a LoadBalancer
  allowAnonymous: false    # open the cluster without users.adminSecret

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

serviceAccountName: ""
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
spreadBy: kubernetes.io/hostname  # or topology.kubernetes.io/zone
