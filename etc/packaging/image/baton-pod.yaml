# Baton as a static pod, for /etc/kubernetes/manifests on each control plane node. `make image` fills in the image's name.
# It has no liveness probe, because Baton's guardian replaces a dead or hung agent sooner than the kubelet would.
apiVersion: v1
kind: Pod
metadata:
  name: baton
  namespace: kube-system
spec:
  # This also gives the pod the host's name, by which Baton finds itself in `nodes`.
  hostNetwork: true
  priorityClassName: system-node-critical
  # The kubelet cannot look the class up while there is no API server.
  priority: 2000001000
  containers:
    - name: baton
      image: "@IMAGE@"
      imagePullPolicy: Never
      args: [--config, /etc/baton/baton.yaml]
      # No limit: an agent that is throttled misses its heartbeats.
      resources:
        requests: { cpu: 100m, memory: 64Mi }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
          # Addresses and nf_tables; ARP and resets; locked memory; two with which the prober gives up root; and one to replace it when it hangs.
          add: [NET_ADMIN, NET_RAW, IPC_LOCK, SETUID, SETGID, KILL]
      volumeMounts:
        - { name: configuration, mountPath: /etc/baton, readOnly: true }
        - { name: ca, mountPath: /etc/kubernetes/pki/ca.crt, readOnly: true }
        - { name: control, mountPath: /run/baton }
        - { name: state, mountPath: /var/lib/baton }
  volumes:
    - name: configuration
      hostPath: { path: /etc/baton, type: Directory }
    # Not its directory, which has the cluster's private keys.
    - name: ca
      hostPath: { path: /etc/kubernetes/pki/ca.crt, type: File }
    # On the host, so that `baton status` works there when kubectl does not.
    - name: control
      hostPath: { path: /run/baton, type: DirectoryOrCreate }
    - name: state
      hostPath: { path: /var/lib/baton, type: DirectoryOrCreate }
