# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  node1: { address: 192.0.2.11 }  # node1/keepalived.conf
  node2: { address: 192.0.2.12 }  # node2/keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1 (virtual_router_id 51, 52)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
    priority: { node1: 150, node2: 100 }
    probes:
      # was: nc -z localhost 80
      weak:
        tcp: "localhost:80"
        interval: 2s
        timeout: 2s
        rise: 1
        fall: 2
        weight: -10
