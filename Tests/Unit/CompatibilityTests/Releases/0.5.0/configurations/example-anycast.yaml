# Four balancers that all serve one address. The router spreads clients over them by ECMP, and they spread connections over the web
# servers. Each balancer needs `net.ipv4.vs.sloppy_tcp=1`, and each web server 203.0.113.10 on its `tunl0`.

cluster: edge
key-file: /etc/baton/key

bgp:
  as: 65001
  hold-time: 3s                   # a balancer that loses power keeps its share of the clients this long; default: 9s
  peers: [{ address: 192.0.2.1, as: 65000 }]

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
  gamma: { address: 192.0.2.13 }
  delta: { address: 192.0.2.14 }

groups:
  web:
    mode: anycast                 # every healthy node serves, so no `priority` is needed
    bgp: true
    virtual-addresses: [203.0.113.10/32 on lo]
    services:
      https:
        port: 443
        # When a balancer joins or leaves, the router sends open connections to other ones. They survive because
        scheduler: mh             # every balancer chooses the same server for a client,
        forwarding: tunnel        # and the replies pass no balancer.
        servers: [10.0.0.11, 10.0.0.12, 10.0.0.13]
