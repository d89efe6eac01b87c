# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 1990ms }  # was: advert_int

nodes:
  web1: { address: 192.0.2.11 }  # web1/keepalived.conf
  web2: { address: 192.0.2.12 }  # web2/keepalived.conf

groups:
  web4:
    # was: vrrp_instance web4 (virtual_router_id 20)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
    protocol: vrrp
    virtual-router: 20
    vrrp: { version: 2 }
    priority: { web1: 250, web2: 200 }
    probes:
      nginx:
        process: { name: nginx, minimum: 2 }
        debounce: 500ms
        rise: 1
  web6:
    # was: vrrp_instance web6 (virtual_router_id 20)
    interface: eth0
    virtual-addresses:
      - "2001:db8::10/64"
    protocol: vrrp
    virtual-router: 20
    priority: { web1: 250, web2: 200 }
    probes:
      nginx:
        process: { name: nginx, minimum: 2 }
        debounce: 500ms
        rise: 1
