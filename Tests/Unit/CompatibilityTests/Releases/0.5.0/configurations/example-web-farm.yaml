# Two hosts between the clients and a web farm. The master balances clients over the web servers and leaves out those
# that fail. Both hosts need `net.ipv4.ip_forward=1`, and the web servers need 10.0.0.1 as their router.

cluster: farm
key-file: /etc/baton/key
connection-sync: eth1             # open connections survive a takeover; only for a link without clients

nodes:
  alpha: { address: 10.0.0.2 }
  beta: { address: 10.0.0.3 }

groups:
  web:
    # The address that clients ask for, and the servers' way back.
    virtual-addresses: [192.0.2.10/24 on eth0, 10.0.0.1/24 on eth1]
    priority: { alpha: 200, beta: 100 }
    preempt-delay: 15m            # a rebooted host learns of a connection only when it carries traffic

    services:
      http:
        port: 80
        address: 192.0.2.10       # default: all addresses of the servers' family
        scheduler: wlc            # the default: the server with the fewest connections for its weight
        forwarding: nat           # the default: replies return through this host; with `dr` they bypass it
        servers:
          - 10.0.0.11:8080 weight 2
          - 10.0.0.12:8080
          - 10.0.0.13:8080
        # Each server is asked for this page, at its own port.
        probe: { http: /health, interval: 1s, fall: 2 }
        slow-start: 1m            # a server that comes back can warm up
        min-weight: 2             # one server of weight 1 could not bear all clients,
        sorry-server: 127.0.0.1   # so a page on this host says sorry

      # The web servers speak TLS themselves. The same client comes back to the same one.
      https:
        port: 443
        address: 192.0.2.10
        servers: [10.0.0.11, 10.0.0.12, 10.0.0.13]
        persistence: 5m
        # `server` stands for each server in turn.
        probe: { http: "https://server/health", host: www.example.org }

    hooks:
      server-down: [/usr/bin/logger, -t, farm, a web server is gone]
