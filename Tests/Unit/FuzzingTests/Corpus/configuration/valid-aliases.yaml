cluster: web
key-file: key
nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
x-a: &a { interface: eth0, priority: &p { alpha: 200, beta: 100 } }
x-b: &b
  probes:
    a: &c { tcp: 127.0.0.1:80, interval: &d 2s }
    b: { <<: *c, fall: 1 }
groups:
  one: { <<: [*a, *b], virtual-addresses: [192.0.2.10/24], preempt-delay: *d }
  two: { <<: *b, priority: *p, virtual-addresses: [192.0.2.20/24 on eth1] }
