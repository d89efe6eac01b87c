# A VIP with a label, and an IPv6 VIP that is a source address.

cluster: router
key-file: /etc/baton/key

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  gateway:
    virtual-addresses:
      - { address: 192.0.2.10/24 on eth0, label: "eth0:dns" }
      - { address: "2001:db8::2/64 on eth1", preferred: true }
    priority: { alpha: 200, beta: 100 }
