# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int
connection-sync: eth0

nodes:
  lvs1: { address: 192.0.2.11 }  # lvs1/keepalived.conf
  lvs2: { address: 192.0.2.12 }  # lvs2/keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1 (virtual_router_id 51)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
    priority: { lvs1: 150, lvs2: 100 }
    services:
      # was: virtual_server 192.0.2.10 80
      http:
        port: 80
        scheduler: wrr
        forwarding: dr
        persistence: 50s
        persistence-prefix: 24
        servers:
          - 192.0.2.31
          - address: 192.0.2.32
            probe: { tcp: server, interval: 6s, fast-interval: 3s, timeout: 3s, rise: 1, fall: 4 }
          - address: 192.0.2.33
            probe:
              http: "https://server:443/"
              expect-status: 200-299
              verify: false
              interval: 6s
              fast-interval: 3s
              timeout: 3s
              rise: 1
              fall: 4
          - address: 192.0.2.34
            probe:
              exec: [/usr/local/bin/check]
              user: root
              interval: 6s
              timeout: 5s
              rise: 1
              fall: 1
        probe:
          http: /health
          expect-status: 200
          interval: 6s
          fast-interval: 3s
          timeout: 3s
          rise: 1
          fall: 4
        sorry-server: 192.0.2.99
    hooks:
      server-up:
        command:
          - /bin/sh
          - "-c"
          - "case \"$BATON_SERVICE $BATON_SERVER\" in \"http 192.0.2.31:80\") /usr/local/bin/up;; esac"
        timeout: 1m
      server-down:
        command:
          - /bin/sh
          - "-c"
          - "case \"$BATON_SERVICE $BATON_SERVER\" in \"http 192.0.2.31:80\") /usr/local/bin/down;; esac"
        timeout: 1m
