# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  site1: { address: 203.0.113.11, bind: 10.0.0.11 }  # site1/keepalived.conf
  site2: { address: 203.0.113.12, bind: 10.0.0.12 }  # site2/keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1
    interface: eth0
    virtual-addresses:
      - 198.51.100.10/32
    priority: { site1: 150, site2: 100 }
