# A file system without a driver or TLS. Change server. Nodes need nfs-common, and must resolve the name.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: openefs-nfs
spec:
  capacity: {storage: 1Gi}  # required, but not enforced
  accessModes: [ReadWriteMany]
  persistentVolumeReclaimPolicy: Retain
  mountOptions: [vers=4.2, rsize=1048576, wsize=1048576, hard, timeo=600, retrans=2]
  nfs:
    server: fs-0123456789abcdef0.efs.us-east-1.amazonaws.com
    path: /
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: openefs-nfs
spec:
  storageClassName: ""
  volumeName: openefs-nfs
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
