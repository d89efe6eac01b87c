# Two networks between the hosts: a node counts as dead only when it is silent on both, so a broken switch or cable in
# one of them moves nothing that still works. Two groups, each with its preferred host, share the load.

cluster: edge
key-file: /etc/baton/key

heartbeat: { interval: 50ms }
realtime: true                    # SCHED_FIFO: the agent stays in time on a busy host

nodes:
  #                    service LAN   cable from host to host
  alpha: { addresses: [192.0.2.11, 198.51.100.11] }
  beta: { addresses: [192.0.2.12, 198.51.100.12] }

groups:
  north:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 200, beta: 100 }

  south:
    virtual-addresses: [192.0.2.20/24 on eth0]
    priority: { alpha: 100, beta: 200 }
    preempt: false                # no failback: the master keeps the group until it fails
