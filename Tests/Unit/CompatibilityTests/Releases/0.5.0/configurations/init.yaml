# Use the same file on every node. Each node finds its entry under `nodes` by its host name.
# After editing, validate it with `baton check` and roll it out with `baton apply`.
cluster: web
key-file: key  # beside this file
# In a network partition, only the majority serves the VIPs. gamma votes but holds no VIPs.
safety: quorum

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
  gamma: { address: 192.0.2.13, role: witness }

groups:
  web:
    # The virtual IP addresses (VIPs), which move together.
    virtual-addresses:
      - 192.0.2.10/24 on eth0
    # The healthy node with the highest priority holds the VIPs.
    priority: { alpha: 200, beta: 100 }
    # Health checks, run on each node. If one fails on the master, the VIPs move to a healthy node.
    probes:
      service: { listener: "80", fast-interval: 100ms }
