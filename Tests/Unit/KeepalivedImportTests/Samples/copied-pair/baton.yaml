# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2730ms }  # was: advert_int

nodes:
  lb1: { address: 192.0.2.11 }  # lb1/keepalived.conf
  lb2: { address: 192.0.2.12 }  # lb2/keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1 (virtual_router_id 51)
    interface: eth0
    virtual-addresses:
      - { address: 192.0.2.10/24, label: "eth0:1" }
      - 192.0.2.20/32
    # With the 2 that checks add in keepalived while they pass. Here they take it away while they fail.
    priority: { lb1: 103, lb2: 102 }
    probes:
      # was: killall -0 nginx
      chk_nginx:
        process: nginx
        debounce: 2s
        rise: 1
        weight: -2
