x-0: &a0 x
x-1: &a1 [*a0, *a0, *a0, *a0, *a0, *a0, *a0, *a0, *a0]
x-2: &a2 [*a1, *a1, *a1, *a1, *a1, *a1, *a1, *a1, *a1]
x-3: &a3 [*a2, *a2, *a2, *a2, *a2, *a2, *a2, *a2, *a2]
x-4: &a4 [*a3, *a3, *a3, *a3, *a3, *a3, *a3, *a3, *a3]
x-5: &a5 [*a4, *a4, *a4, *a4, *a4, *a4, *a4, *a4, *a4]
x-6: &a6 [*a5, *a5, *a5, *a5, *a5, *a5, *a5, *a5, *a5]
x-7: &a7 [*a6, *a6, *a6, *a6, *a6, *a6, *a6, *a6, *a6]
x-8: &a8 [*a7, *a7, *a7, *a7, *a7, *a7, *a7, *a7, *a7]
x-9: &a9 [*a8, *a8, *a8, *a8, *a8, *a8, *a8, *a8, *a8]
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
