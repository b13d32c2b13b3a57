# The manual for this chart is .docs/kubernetes.md.

# replicated: each pod has all keys, and any Redis client works. sharded: like Redis Cluster. standalone: one pod.
# Neither mode nor storage can change after the installation.
mode: replicated
# disk: each pod has a volume with a write-ahead log. memory: there are no volumes.
storage: disk
# The number of pods of a cluster: 3 to 9 if it is replicated, and up to 250 if it is sharded.
replicas: 3
# The prefixes of the keys that are spread over the shards, such as ["cache:*"]. All other keys stay in one shard.
# The list cannot change after the first split, or after the installation with mode sharded.
spreadKeys: []

image:
  # Required: the repository to which you have pushed the image, such as registry.example.com/duva.
  repository: ""
  # The default is the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

resources:
  requests:
    cpu: 500m
  limits:
    # In whole Mi or Gi. maxmemory follows from it.
    memory: 1Gi

persistence:
  # In whole Mi, Gi or Ti: at least three times maxmemory plus 128 MB, with or without compression.
  size: 8Gi
  storageClass: ""

auth:
  # The default is a random password, which upgrades keep.
  password: ""
  # Your own Secret with the keys password and cluster-secret. Tools that run helm template, such as Argo CD, need it.
  existingSecret: ""

tls:
  # Serves clients and HTTP only with TLS.
  enabled: false
  # Your own Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. By default the chart makes its own CA.
  existingSecret: ""
  # Requires clients to present a certificate from that CA.
  clientCertificates: false
  # Also encrypts the traffic between the pods.
  cluster: true

# Further settings in the syntax of redis.conf. They are stored in a Secret.
# For a cache, give the lines "maxmemory-policy allkeys-lhd" and "compression yes".
config: ""

backup:
  # s3://bucket/prefix, or a directory in /backup with existingClaim. Kubernetes creates the directory.
  to: ""
  every: 1h
  # The number of recent backups to keep, and of days for which one is kept.
  keep: 24
  keepDays: 7
  # A new installation starts from the newest backup there.
  restoreFrom: ""
  # A PersistentVolumeClaim that all pods mount at /backup. In a cluster it must be ReadWriteMany.
  existingClaim: ""
  s3:
    endpoint: ""
    region: us-east-1
    # A Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. For a role, set serviceAccountName instead.
    existingSecret: ""

service:
  type: ClusterIP
  # Connects each client to a ready pod in its own zone, if there is one. It needs Kubernetes 1.31 or later.
  # With "reads lease-all" in config, most reads of a replicated cluster then stay in that zone.
  preferSameZone: false
  annotations: {}

# For cluster clients and Sentinel clients outside Kubernetes. With a domain, each pod gets a LoadBalancer Service of
# its own, and announces POD.DOMAIN to clients.
external:
  domain: ""
  annotations: {}

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # A Secret with the keys username and password. Prometheus then gets and stores the key prefixes that this user may
  # read, with any API keys or e-mail addresses in them. Without it, Prometheus gets only their totals.
  basicAuthSecret: ""

# The alerts for this release. They need the ServiceMonitor.
prometheusRule:
  enabled: false
  labels: {}

# What happens if a pod cannot be spread evenly: ScheduleAnyway or DoNotSchedule.
spread:
  zones: ScheduleAnyway
  machines: ScheduleAnyway

# A pod of a cluster keeps serving for this long after SIGTERM, until the Service has dropped it.
shutdownDelaySeconds: 5
# An update of a cluster stops the next pod when the last one has been ready for this long, and so leads its shards again.
minReadySeconds: 10
clusterDomain: cluster.local

# An existing ServiceAccount for the pods, such as one with a role for the bucket of the backups.
serviceAccountName: ""

# On OpenShift the chart leaves out the ids 65534, so that OpenShift assigns its own.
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
