# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 1420ms }  # was: advert_int

nodes:
  r1: { address: 192.0.2.11 }  # r1/keepalived.conf
  r2: { address: 192.0.2.12 }  # r2/keepalived.conf

groups:
  lan:
    # was: vrrp_instance lan (virtual_router_id 1)
    interface: eth1
    virtual-addresses:
      - { address: 192.0.2.1/24, track: false }
    routes:
      - default via 198.51.100.1 dev eth0
    rules:
      - from 192.0.2.0/24 table 100 priority 16384
    virtual-mac: true
    virtual-router: 1
    priority: { r1: 150, r2: 100 }
    probes:
      eth1:
        interface: eth1
        rise: 1
      eth0:
        interface: eth0
        rise: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
