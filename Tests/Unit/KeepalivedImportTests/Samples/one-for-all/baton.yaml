# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  alpha: { address: 192.0.2.11 }  # keepalived.conf
  beta: { address: 192.0.2.12 }  # keepalived.conf

groups:
  web:
    # was: vrrp_instance web (virtual_router_id 51)
    interface: eth0
    virtual-addresses:
      - 192.0.2.20/24
      - 192.0.2.21/24
      - 192.0.2.22/24
    priority: { alpha: 150, beta: 100 }
    probes:
      # was: curl -f http://localhost:8080/
      web:
        http: "http://localhost:8080/"
        debounce: 1s
        interval: 5s
        timeout: 5s
        rise: 1
        fall: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
