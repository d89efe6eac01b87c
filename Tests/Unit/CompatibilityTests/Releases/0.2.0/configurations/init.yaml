# The same file on every host. Each finds itself in it by its host name.
# `baton check` says what follows from it, and `systemctl reload batond` has it read again.
cluster: web
key-file: key  # beside this file
# Only a side of a split network that has a majority of the nodes answers. gamma votes, and serves nothing.
safety: quorum

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
  gamma: { address: 192.0.2.13, role: witness }

groups:
  web:
    # The addresses that move together.
    virtual-addresses:
      - 192.0.2.10/24 on eth0
    # The highest host whose service is well has them.
    priority: { alpha: 200, beta: 100 }
    # Asked on each host. Where it fails, another host gets the addresses.
    probes:
      service: { tcp: "127.0.0.1:80", fast-interval: 100ms }
