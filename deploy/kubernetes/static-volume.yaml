# An existing access point. Change volumeHandle; the file system id alone mounts its root.
apiVersion: v1
kind: PersistentVolume
metadata:
  name: openefs-static
spec:
  capacity: {storage: 1Gi}  # required, but not enforced
  accessModes: [ReadWriteMany]
  persistentVolumeReclaimPolicy: Retain
  mountOptions: [tls, stunnel, iam]
  csi:
    driver: efs.csi.aws.com
    volumeHandle: fs-0123456789abcdef0::fsap-0123456789abcdef0
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: openefs-static
spec:
  storageClassName: ""
  volumeName: openefs-static
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
