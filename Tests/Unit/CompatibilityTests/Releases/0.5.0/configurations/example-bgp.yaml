# Two hosts in different racks. The master announces the address to the router of its rack by BGP, so they need no common LAN.
# With one router for both, `bgp: { as: 65001, peers: [{ address: 192.0.2.1, as: 65000 }] }` is all, and the nodes need no `bgp`.

cluster: web
key-file: /etc/baton/key

bgp:
  as: 65001                       # one AS for all hosts, and one for all routers: then a new master's route beats a dead one's
  # outbid: as-path               # needed for that if each rack has its own AS
  # password-file: /etc/baton/bgp-password    # TCP MD5; one line, mode 0600

nodes:
  alpha:
    address: 192.0.2.11
    bgp: { peers: [{ address: 192.0.2.1, as: 65000 }] }
  beta:
    address: 198.51.100.12
    bgp: { peers: [{ address: 198.51.100.1, as: 65000 }] }

groups:
  web:
    virtual-addresses: [203.0.113.10/32 on lo]    # outside the networks of the hosts
    priority: { alpha: 200, beta: 100 }
    bgp: true                     # or `{ communities: ["65000:1"] }`
    drain: 1s                     # on a planned move, the old master answers while the routers follow; refused with a quorum
    probes:
      http: { http: "http://127.0.0.1/health" }
