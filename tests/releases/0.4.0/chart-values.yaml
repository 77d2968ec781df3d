# docs/users/kubernetes.md explains these values.

# A published chart names its image here. Otherwise build one with `./do image`, and push it to your registry.
image:
  repository: localhost/openefs
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The address family of the Services: IPv6 in a cluster that has no IPv4. It cannot be changed later.
ipFamily: IPv4

# Keep the data on block volumes, which outlive their nodes. A managed cluster needs this.
volumes:
  storageClass: ""  # cannot be changed later
  pods: 1           # 1 or 3; can grow
  data: ""          # of each pod, such as 200Gi; can grow
  state: 20Gi       # of each pod, for metadata and new small files; can grow

# Or keep the data in directories of the nodes, which must then never be replaced. An installation needs one of the two.
nodesArePermanent: false
# The nodes that store data: none for a single pod on any node, or one, or three to nine in three zones. Add new ones at
# the end. `zone` defaults to the node's label topology.kubernetes.io/zone, or else to its name.
#   - {name: worker1, zone: rack-a}
nodes: []
# The directory for metadata and certificates on each of these nodes. It cannot be changed later.
hostPath: /var/lib/openefs-pods
# The mount points of the data disks, which all nodes must have. Directories below hostPath are created.
# Default: HOSTPATH/disk
disks: []
# A directory on an SSD for the indexes of all data disks, which all nodes must have. Default: each disk holds its own.
indexDisk: ""

# For `openefs cluster recover`: a pod that starts without its metadata node.
stopMetadataOf: ""

rootKey:
  secretName: ""  # with the key `root-key`; default: NAME-root-key
  generate: true  # if that Secret is missing at the first installation
  # Keeps a copy of the root key and the recovery key, which outlives the release's namespace. "": no copy.
  copyNamespace: kube-system

# Keep the way back to the previous image: an upgrade then waits for `openefs cluster upgrade`.
holdUpgrade: false

backups:
  store: ""       # for new backups: s3://BUCKET[/PREFIX], or a shared directory of extraVolumeMounts
  attach: ""      # a lost cluster's store to restore from, on the same server and with the same recovery key
  endpoint: ""    # https://HOST[:PORT]; default: Amazon S3
  region: ""      # default: us-east-1
  addressing: ""  # path or virtual; default: virtual only at Amazon
  ca: ""          # --set-file backups.ca=ca.pem; default: the public authorities
  credentials: secret        # or `role`: that of the service account or the node
  secretName: ""             # with the key `credentials`; default: NAME-bucket-key
  recoveryKeySecretName: ""  # with the key `recovery-key`; default: NAME-recovery-key

# Keep the storage classes IA and Archive in an S3 bucket. Removing these values leaves the bucket in use.
coldBucket:
  url: ""              # s3://BUCKET[/PREFIX]
  endpoint: ""         # this and the next four: as for `backups`
  region: ""
  addressing: ""
  ca: ""
  credentials: secret
  secretName: ""       # with the key `credentials`; default: NAME-cold-bucket-key
  readProfile: ""      # a profile in that Secret with a read-only key for the front-ends; default: the same key
  iaClass: ""          # S3 storage class, such as STANDARD_IA; default: the bucket's
  archiveClass: ""     # such as GLACIER_IR; default: as iaClass
  revision: 0          # raise it to check and set the bucket again
  drain: false         # download all cold data to the disks, and stop using the bucket

region: us-east-1  # as clients of the API name it

api:
  service:
    type: ClusterIP
    annotations: {}
  # For the API's certificate, beside the names of the Services.
  names: []

# Keys of docs/operators/configuration.md for each role, such as `frontend: {read_cache_bytes: 1073741824}`.
config:
  metadata: {}
  datanode: {}
  frontend: {}
  control: {}

# Each role requests what it keeps when busy. docs/operators/sizing.md gives the bounds that a limit should allow: 512Mi for
# a data node, and 2Gi for each other role. Caches shrink under a lower limit.
resources:
  metadata: {requests: {cpu: 100m, memory: 768Mi}}
  datanode: {requests: {cpu: 50m, memory: 128Mi}}
  frontend: {requests: {cpu: 100m, memory: 512Mi}}
  control: {requests: {cpu: 50m, memory: 128Mi}}
  agent: {requests: {cpu: 50m, memory: 32Mi}}
priorityClassName: system-cluster-critical
tolerations: []
nodeSelector: {}  # for the storage pods and the jobs
serviceAccount:
  annotations: {}  # of the storage pods, such as eks.amazonaws.com/role-arn
podAnnotations: {}
podLabels: {}
# For the control node, the front-end and the agent: a backup directory, or the credentials of a KMS.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# An openefs outside Kubernetes. With it, the chart installs only the driver.
external:
  api: []        # https://HOST:2999
  frontEnds: []  # [ZONE=]HOST[:PORT] of their tunnel ports
  ca: ""         # --set-file external.ca=ca.pem

csi:
  enabled: true
  driverName: openefs.csi
  # Marks the driver's file systems, and must never change. Required with `external`. Default: kubernetes
  clusterName: ""
  # Further file systems that nodes may mount, for static volumes.
  staticFileSystems: []
  # auto: if Kubernetes has the VolumeSnapshot API.
  snapshots: auto
  controller:
    secretName: ""  # with the key `credentials`; default: NAME-csi-controller
    replicas: 0     # default: 1 beside a single storage node, otherwise 2
    resources: {requests: {cpu: 10m, memory: 32Mi}}
    nodeSelector: {}
  node:
    secretName: ""  # with the key `credentials`; default: NAME-csi-node
    kubeletDir: /var/lib/kubelet
    maxVolumes: 250
    # All mounts of a node pass through this process, so give it no CPU limit.
    resources: {requests: {cpu: 50m, memory: 128Mi}}
    priorityClassName: system-node-critical
    nodeSelector: {}
  sidecars:
    provisioner: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
    resizer: registry.k8s.io/sig-storage/csi-resizer:v2.2.1
    snapshotter: registry.k8s.io/sig-storage/csi-snapshotter:v8.6.0
    resources: {requests: {cpu: 10m, memory: 32Mi}}

# By name. docs/users/volumes.md lists the parameters. `openefs: null` leaves this one out.
storageClasses:
  openefs:
    default: false
    reclaimPolicy: Delete
    parameters: {}
    mountOptions: []

# Objects of the Prometheus operator.
monitoring:
  podMonitor: false
  rules: ""  # --set-file monitoring.rules=deploy/observe/alerts.yml
  labels: {}
