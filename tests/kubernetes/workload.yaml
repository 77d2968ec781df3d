# Each pod appends numbers to an open file on both volumes. It logs a number once both writes are durable, and exits
# at the first error.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: writers
spec:
  replicas: 2
  progressDeadlineSeconds: 3600
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app: writer}
  template:
    metadata:
      labels: {app: writer}
    spec:
      hostNetwork: true
      dnsPolicy: Default
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: writer
          image: localhost/busybox:test
          imagePullPolicy: Never
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          command:
            - sh
            - -ec
            - |
              exec 3>>/tls/$POD 4>>/nfs/$POD
              for number in `seq 10000`; do
                echo $number >&3
                echo $number >&4
                sync /tls/$POD /nfs/$POD
                echo $number
                sleep 2
              done
          volumeMounts:
            - {name: tls, mountPath: /tls}
            - {name: nfs, mountPath: /nfs}
      volumes:
        - name: tls
          flexVolume: {driver: openefs/tls}
        - name: nfs
          persistentVolumeClaim: {claimName: openefs-nfs}
