# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2780ms }  # was: advert_int

nodes:
  lb2: { address: 192.0.2.12 }  # keepalived.conf
  lb1: { address: 192.0.2.11 }

groups:
  front:
    # was: vrrp_instance front (virtual_router_id 7)
    interface: ens192
    virtual-addresses:
      - 192.0.2.10/24
    # No file says all of them. Compare them with the other hosts.
    priority: { lb2: 90, lb1: 100 }
    preempt: false  # was: nopreempt
    probes:
      # keepalived ignores its weight because of `nopreempt`, so this is only shown. To have it count, remove `on-failure`.
      haproxy:
        process: haproxy
        debounce: 6s
        interval: 3s
        rise: 2
        on-failure: ignore
