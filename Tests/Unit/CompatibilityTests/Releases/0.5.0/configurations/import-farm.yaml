# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int
connection-sync: eth1

nodes:
  lb1: { address: 192.0.2.11 }  # lb1/keepalived.conf
  lb2: { address: 192.0.2.12 }  # lb2/keepalived.conf

groups:
  web:
    # was: vrrp_instance web (virtual_router_id 10)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
      - 10.0.0.1/24 on eth1
    priority: { lb1: 150, lb2: 100 }
    services:
      # was: virtual_server 192.0.2.10 80
      http:
        port: 80
        address: 192.0.2.10
        quorum: 2
        hysteresis: 2
        servers:
          - { address: 10.0.0.11, port: 8080, weight: 2, most-connections: 1000, resume-below: 800 }
          - "10.0.0.12:8080 weight 2"
          - "10.0.0.13:8080"
        probe:
          http: /health
          host: shop.example.org
          expect-status: [200, 204]
          interval: 5s
          fast-interval: 3s
          timeout: 5s
          rise: 1
          fall: 2
        sorry-server: 127.0.0.1
      # was: virtual_server 192.0.2.10 25
      smtp:
        port: 25
        address: 192.0.2.10
        servers: [10.0.0.21, 10.0.0.22]
        probe: off
    hooks:
      server-up:
        command:
          - /bin/sh
          - "-c"
          - "case \"$BATON_SERVICE $BATON_SERVER\" in \"http 10.0.0.11:8080\") /usr/local/bin/server up 11;; \"http 10.0.0.12:8080\") /usr/local/bin/server up 12;; esac"
        timeout: 1m
      server-down:
        command:
          - /bin/sh
          - "-c"
          - "case \"$BATON_SERVICE $BATON_SERVER\" in \"http 10.0.0.11:8080\") /usr/local/bin/server down 11;; \"http 10.0.0.12:8080\") /usr/local/bin/server down 12;; esac"
        timeout: 1m
