# See .docs/kubernetes.md for this chart's documentation.

# replicated: every pod holds all keys, and any Redis client works. sharded: like Redis Cluster. standalone: one pod.
# You cannot change mode or storage after installation.
mode: replicated
# disk: each pod has a persistent volume for its write-ahead log. memory: pods have no persistent volumes.
storage: disk
# Number of pods: 3 to 9 in a replicated cluster, and up to 250 in a sharded one.
replicas: 3
# Key prefixes to spread across shards, such as ["cache:*"]. All other keys stay together in one shard.
# The list becomes permanent at the first split, or at installation if mode is sharded.
spreadKeys: []

image:
  # Required: the repository that you pushed the image to, such as registry.example.com/duva.
  repository: ""
  # Defaults to the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

resources:
  requests:
    cpu: 500m
  limits:
    # A whole number of Mi or Gi. The chart derives maxmemory from this limit.
    memory: 1Gi

persistence:
  # A whole number of Mi, Gi or Ti. Allow at least three times maxmemory plus 128 MB, with or without compression.
  size: 8Gi
  storageClass: ""

auth:
  # Defaults to a random password, which is preserved across upgrades.
  password: ""
  # An existing Secret with the keys password and cluster-secret. Required with Argo CD and other tools that run
  # helm template.
  existingSecret: ""

tls:
  # Require TLS for client connections and HTTP.
  enabled: false
  # An existing Secret with tls.crt, tls.key and ca.crt, such as one from cert-manager. By default, the chart
  # generates its own CA.
  existingSecret: ""
  # Require clients to present a certificate signed by that CA (mutual TLS).
  clientCertificates: false
  # Also encrypt traffic between pods.
  cluster: true

# Additional configuration in redis.conf syntax, stored in a Secret.
# For a cache, add the lines "maxmemory-policy allkeys-lhd" and "compression yes".
config: ""

backup:
  # s3://bucket/prefix, or a directory under /backup if you set existingClaim. Kubernetes creates the directory.
  to: ""
  every: 1h
  # Retention: the number of recent backups to keep, and the number of days to keep one daily backup for.
  keep: 24
  keepDays: 7
  # A new installation starts from the latest backup in this location, and fails if there is none. In a first
  # installation, set it after the first backup.
  restoreFrom: ""
  # A PersistentVolumeClaim that all pods mount at /backup. For a cluster, it must be ReadWriteMany.
  existingClaim: ""
  s3:
    endpoint: ""
    region: us-east-1
    # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. To use an IAM role, set serviceAccountName
    # instead.
    existingSecret: ""

service:
  type: ClusterIP
  # Route each client to a ready pod in its own zone, if there is one. Requires Kubernetes 1.31 or later.
  # If you also add "reads lease-all" to config, most reads in a replicated cluster stay within the zone.
  preferSameZone: false
  annotations: {}

# Access for cluster and Sentinel clients outside Kubernetes. If you set a domain, each pod gets its own LoadBalancer
# Service, and advertises POD.DOMAIN to clients.
external:
  domain: ""
  annotations: {}

# Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret with the keys username and password. Prometheus then scrapes and stores the key prefixes that this user
  # can read, including any API keys or email addresses in them. Without it, Prometheus gets only totals.
  basicAuthSecret: ""

# Alerting rules for this Helm release. They require the ServiceMonitor.
prometheusRule:
  enabled: false
  labels: {}

# What to do if pods cannot be spread evenly: ScheduleAnyway or DoNotSchedule.
spread:
  zones: ScheduleAnyway
  machines: ScheduleAnyway

# How long a cluster pod keeps serving after SIGTERM, so that the Service has time to stop routing to it.
shutdownDelaySeconds: 5
# During a rolling update, how long a pod must be ready before the next one stops. This gives it time to become the
# leader of its shards again.
minReadySeconds: 10
clusterDomain: cluster.local

# An existing ServiceAccount for the pods, such as one with a role that can access the backup bucket.
serviceAccountName: ""

# On OpenShift, the chart omits the IDs that are set to 65534, so that OpenShift can assign its own.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
