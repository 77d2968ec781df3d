# Each claim gets an access point in an existing file system. Change fileSystemId.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: openefs
provisioner: efs.csi.aws.com
parameters:
  provisioningMode: efs-ap
  fileSystemId: fs-0123456789abcdef0
  basePath: /volumes
  directoryPerms: "700"
mountOptions: [tls, stunnel, iam]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: openefs-dynamic
spec:
  storageClassName: openefs
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}  # required, but not enforced
