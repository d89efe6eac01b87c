# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  ns1: { address: 192.0.2.11 }  # ns1/keepalived.conf
  ns2: { address: 192.0.2.12 }  # ns2/keepalived.conf

groups:
  four:
    # was: vrrp_instance four and six (virtual_router_id 4, 6)
    interface: eth0
    virtual-addresses:
      - 192.0.2.53/24
      - "2001:db8::53/64"
    priority: { ns1: 150, ns2: 100 }
    direct-return: true  # these hosts are servers, too
    services:
      # was: virtual_server 192.0.2.53 53
      dns:
        port: 53/udp
        scheduler: rr
        forwarding: dr
        servers:
          - 192.0.2.11
          - address: 192.0.2.12
            probe:
              dns: server
              query: example.org
              type: A
              interval: 10s
              timeout: 5s
              rise: 1
              fall: 3
        probe:
          dns: server
          query: example.org
          type: A
          interval: 10s
          timeout: 5s
          rise: 1
          fall: 4
      # was: virtual_server 2001:db8::53 53
      dns-2:
        port: 53/udp
        scheduler: mh
        forwarding: tunnel
        persistence: 6m
        persistence-prefix: 64
        on-failure: drain
        servers:
          - "2001:db8:1::11"
          - address: "2001:db8:1::12"
            probe:
              udp: server
              send: "\\x16\\x03\\x01"
              expect: "\\x16"
              interval: 10s
              fast-interval: 1s
              timeout: 5s
              rise: 1
              fall: 2
        probe:
          gateway: server
          method: icmp
          interval: 10s
          fast-interval: 1s
          timeout: 5s
          rise: 1
          fall: 2
