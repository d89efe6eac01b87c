# The keys of VRRP, and a host without a gate.

cluster: routers
key-file: /etc/baton/key
gate: false

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  old:
    protocol: vrrp
    virtual-router: 51
    vrrp: { version: 2, interval: 2s, password: secret, peers: [192.0.2.11, 192.0.2.12, 192.0.2.13] }
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 150, beta: 100 }
  new:
    protocol: vrrp
    virtual-router: 52
    direct-return: true
    vrrp: { checksum: message, interface: eth1, multicast-group: 224.0.0.19 }
    virtual-addresses: [192.0.2.20/24 on eth0, { address: 192.0.2.21/24, interface: eth0, advertise: false }]
    priority: { alpha: 100, beta: 150 }
    require: { at-least: 1, of: [web, mail] }
    probes: { web: { tcp: 127.0.0.1:80 }, mail: { tcp: 127.0.0.1:25 } }
