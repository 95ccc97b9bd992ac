# A pod through which kafsck recover repairs the claim of one stopped Strimzi broker. Replace the pod name
# my-cluster-kafka-0, and repeat the lines marked "each volume" for every claim. See ../README.md.
apiVersion: v1
kind: Pod
metadata:
  name: repair-my-cluster-kafka-0
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  tolerations: # nodes reserved for Kafka are often tainted
    - operator: Exists
  # Strimzi's user. Do not add fsGroup: it can change the ownership of the broker's files.
  securityContext:
    runAsNonRoot: true
    runAsUser: 1001
    runAsGroup: 0
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: shell
      image: busybox:1.37
      command: [sleep, "86400"]
      env: # kafsck recover stores itself and the patch there
        - {name: HOME, value: /work}
        - {name: TMPDIR, value: /work}
      resources:
        requests: {cpu: 100m, memory: 256Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data-0, mountPath: /var/lib/kafka/data-0} # each volume
        - {name: work, mountPath: /work}
  volumes:
    - {name: data-0, persistentVolumeClaim: {claimName: data-0-my-cluster-kafka-0}} # each volume
    - name: work
      emptyDir: {}
