# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  gw1: { address: 192.0.2.11 }  # gw1/keepalived.conf
  gw2: { address: 192.0.2.12 }  # gw2/keepalived.conf

groups:
  outside:
    # was: vrrp_instance outside (virtual_router_id 20)
    interface: eth0
    virtual-addresses:
      - 192.0.2.21/24
      - 192.0.2.22/24
      - 192.0.2.23/24
    priority: { gw1: 150, gw2: 100 }
    services:
      # was: virtual_server group shop
      http:
        port: 80
        address: [192.0.2.21, 192.0.2.22]
        forwarding: dr
        servers: [192.0.2.31, 192.0.2.32]
        probe: { tcp: server, interval: 5s, fast-interval: 1s, timeout: 5s, rise: 1, fall: 2 }
      # was: virtual_server group shop
      https:
        port: 443
        address: [192.0.2.21, 192.0.2.22]
        forwarding: dr
        servers: [192.0.2.31, 192.0.2.32]
        probe: { tcp: server, interval: 5s, fast-interval: 1s, timeout: 5s, rise: 1, fall: 2 }
      # was: virtual_server fwmark 7
      mark-7:
        mark: 7
        servers: [10.0.0.31, 10.0.0.32]
        probe:
          tcp: "server:25"
          expect: 220
          interval: 5s
          fast-interval: 1s
          timeout: 5s
          rise: 1
          fall: 2
