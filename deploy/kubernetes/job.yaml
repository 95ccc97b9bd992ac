# Collects a bundle from the volumes of one Strimzi node. collect.sh replaces the pod name
# my-cluster-kafka-0, the node id in kafka-log0, and the image. It repeats the lines marked
# "each volume" for every claim of the pod. See ../README.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: kafsck-my-cluster-kafka-0
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      # A ReadWriteOnce volume can be shared only on the broker's node. collect.sh removes
      # this if the broker's pod is gone.
      affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  strimzi.io/pod-name: my-cluster-kafka-0
      tolerations: # nodes reserved for Kafka are often tainted
        - operator: Exists
      # Strimzi's user. Do not add fsGroup: it can change the ownership of the broker's files.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1001
        runAsGroup: 0
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: collect
          image: kafsck:latest
          args:
            - collect
            - /var/lib/kafka/data-0/kafka-log0 # each volume
            - --quick # remove this line to check every CRC
            - --rate=100MiB
            - --out
            - /out/bundle.kafsck
          env:
            - {name: TMPDIR, value: /out}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 512Mi}
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data-0, mountPath: /var/lib/kafka/data-0, readOnly: true} # each volume
            - {name: out, mountPath: /out}
        # kafsck's image has no shell, so this container keeps the bundle available for a day.
        - name: fetch
          image: busybox:1.37
          command: [sleep, "86400"]
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
          securityContext: *restricted
          volumeMounts:
            - {name: out, mountPath: /out, readOnly: true}
      terminationGracePeriodSeconds: 5
      volumes:
        - {name: data-0, persistentVolumeClaim: {claimName: data-0-my-cluster-kafka-0, readOnly: true}} # each volume
        - name: out
          emptyDir: {}
