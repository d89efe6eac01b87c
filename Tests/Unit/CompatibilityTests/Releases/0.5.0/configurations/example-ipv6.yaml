# IPv4 and IPv6 side by side: one group moves addresses of both families, and heartbeats use one path of each.

cluster: gateway
key-file: /etc/baton/key

nodes:
  # The first addresses of both nodes make the first path, the second ones the second: each path has one family.
  alpha: { addresses: [192.0.2.11, "2001:db8::11"] }
  beta: { addresses: [192.0.2.12, "2001:db8::12"] }

groups:
  gateway:
    interface: eth0               # for every address below that does not name its own
    virtual-addresses:
      - 192.0.2.1/24
      - 2001:db8::1/64
      - fe80::1/64                # a link-local router address, as IPv6 hosts use for their default route
      - address: 198.51.100.1/24  # the long form
        interface: eth1
    priority: { alpha: 200, beta: 100 }
