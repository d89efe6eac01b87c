# The keys of BGP, and those of a second site.

cluster: routed
key-file: /etc/baton/key

bgp:
  as: 4200000001
  hold-time: 6s
  outbid: as-path
  password-file: /etc/baton/password
  peers: [{ address: 198.51.100.1, as: 65000 }]

nodes:
  alpha:
    address: 192.0.2.11
    bgp:
      router-id: 192.0.2.111
      peers:
        - address: 192.0.2.1
          as: 65002
          port: 1179
          hold-time: 12s
          password-file: /etc/baton/other-password
          multihop: true
          interface: eth0
          source: 192.0.2.11
          next-hop: [192.0.2.11, "2001:db8::11"]
  beta: { address: 198.51.100.12 }

groups:
  web:
    virtual-addresses: [203.0.113.10/32 on lo, "2001:db8:1::10/128 on lo"]
    priority: { alpha: 200, beta: 100 }
    bgp: { communities: ["65000:1", "4200000000:1:2", no-export] }
    drain: 2s
    handover-only: beta
  dns:
    mode: anycast
    bgp: true
    virtual-addresses: [203.0.113.53/32 on lo]
    when-all-fail: keep
    probes: { dns: { tcp: 127.0.0.1:53 } }
