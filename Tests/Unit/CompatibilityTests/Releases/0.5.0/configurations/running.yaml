# The pair whose state, journal and heartbeats are kept.

cluster: shop
key-file: /etc/baton/key
heartbeat: { interval: 200ms }

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  web:
    virtual-addresses: [192.0.2.10/24 on eth0, "2001:db8::10/64 on eth0"]
    priority: { alpha: 200, beta: 100 }
    routes: [10.1.0.0/16 via 192.0.2.1]
    rules: [from 192.0.2.10 table 100]
    probes:
      drain: { file: { path: /run/drain, must: not-exist }, interval: 100ms, rise: 1, fall: 1 }
    hooks:
      master: [/bin/true]
      backup: [/bin/false]
  farm:
    virtual-addresses: [192.0.2.20/24 on eth0]
    priority: { alpha: 100, beta: 200 }
    services:
      http: { port: 80, servers: [192.0.2.31, 192.0.2.32] }
  cache:
    virtual-addresses: [192.0.2.40/24 on eth0]
    priority: { alpha: 200, beta: 100 }
    probes:
      redis: { redis: 127.0.0.1:6379, role: primary }
  site:
    virtual-addresses: [192.0.2.50/24 on eth0]
    priority: { alpha: 100, beta: 200 }
    handover-only: alpha
