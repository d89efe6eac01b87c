# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 8010ms }  # was: advert_int
startup-delay: 10s
carrier-delay: 1500ms
realtime: true

nodes:
  t1: { address: 192.0.2.11 }  # t1/keepalived.conf
  t2: { address: 192.0.2.12 }  # t2/keepalived.conf

groups:
  tuned:
    # was: vrrp_instance tuned (virtual_router_id 40)
    interface: eth5
    virtual-addresses:
      - { address: 192.0.2.10/24, track: false }
    priority: { t1: 150, t2: 100 }
    announce: { count: 3, refresh: 5m }
    probes:
      load:
        file: /run/load
      eth6:
        interface: eth6
        rise: 1
        debounce: 6s
        weight: -60
