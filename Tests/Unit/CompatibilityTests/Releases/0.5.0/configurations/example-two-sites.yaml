# A database with one host in each of two sites, and a witness in a third. The copy in the second site may lag, so the operator decides
# whether it takes over, with `baton handover`.

cluster: db
key-file: /etc/baton/key
heartbeat: { interval: 250ms }    # well above the round trip between the sites

bgp: { as: 65001 }

nodes:
  alpha:
    address: 192.0.2.11
    bgp: { peers: [{ address: 192.0.2.1, as: 65000 }] }
  beta:
    address: 198.51.100.12
    bgp: { peers: [{ address: 198.51.100.1, as: 65000 }] }
  witness: { address: 10.3.0.13, role: witness }

groups:
  db:
    virtual-addresses: [203.0.113.20/32 on lo]
    priority: { alpha: 200, beta: 100 }
    bgp: true
    handover-only: [beta]         # until then Baton warns that the move is waiting
    preempt: false                # and the way back is the operator's decision too
    probes:
      postgres: { postgres: 127.0.0.1:5432 }
