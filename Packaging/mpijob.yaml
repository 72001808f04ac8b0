# Five ranks under Kubeflow's MPI Operator: three nodes of Raft, and two that make load. See Documentation/distributed.md.
apiVersion: kubeflow.org/v2beta1
kind: MPIJob
metadata:
  name: coordbench
spec:
  slotsPerWorker: 1
  launcherCreationPolicy: WaitForWorkersReady
  runPolicy:
    cleanPodPolicy: Running
    # A violation or an invalid row is a result, and no reason to run again.
    backoffLimit: 0
  mpiReplicaSpecs:
    Launcher:
      replicas: 1
      # Otherwise the pod and its log are deleted after an exit code other than 0.
      restartPolicy: Never
      template:
        spec:
          containers:
            - name: launcher
              image: coordbench-mpi
              command: [mpirun, --allow-run-as-root, --bind-to, none, -n, "5"]
              args: [coordbench, run, raft, --nodes, "3", --durability, synced, --format, markdown]
    Worker:
      replicas: 5
      template:
        metadata:
          labels:
            app: coordbench
        spec:
          topologySpreadConstraints:
            - maxSkew: 1
              topologyKey: kubernetes.io/hostname
              whenUnsatisfiable: ScheduleAnyway
              labelSelector:
                matchLabels:
                  app: coordbench
          containers:
            - name: worker
              image: coordbench-mpi
              command: [/usr/sbin/sshd, -De]
              readinessProbe:
                tcpSocket:
                  port: 22
              resources:
                limits:
                  cpu: "2"
                  memory: 4Gi
              volumeMounts:
                # The nodes' logs. Use the kind of disk that you want to measure.
                - name: logs
                  mountPath: /var/tmp
          volumes:
            - name: logs
              emptyDir: {}
