cluster: &a "web
 x"
key-file: [1, {a: b}]
nodes: *a
groups: !!x { web: { virtual-addresses: fe80::1/10, priority: 300 }, web: 1 }
heartbeat: { interval: 100 }
bogus: "\u0001"
