# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2150ms }  # was: advert_int

nodes:
  o1: { address: 192.0.2.11 }  # o1/keepalived.conf
  o2: { address: 192.0.2.12 }  # o2/keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1 (virtual_router_id 51)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
    priority: { o1: 254, o2: 250 }
    probes:
      # keepalived ignores its weight beside priority 255, so this is only shown. To have it count, remove `on-failure`.
      web:
        http: "http://127.0.0.1/health"
        debounce: 1s
        interval: 5s
        timeout: 2s
        rise: 1
        fall: 1
        on-failure: ignore
