# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  lb1: { address: 192.0.2.11 }  # lb1/keepalived.conf
  lb2: { address: 192.0.2.12 }  # lb2/keepalived.conf

groups:
  first:
    # was: vrrp_instance first (virtual_router_id 1)
    interface: eth0
    virtual-addresses:
      - 192.0.2.21/24
    priority: { lb1: 200, lb2: 100 }
  second:
    # was: vrrp_instance second (virtual_router_id 2)
    interface: eth0
    virtual-addresses:
      - 192.0.2.22/24
    priority: { lb1: 100, lb2: 200 }
