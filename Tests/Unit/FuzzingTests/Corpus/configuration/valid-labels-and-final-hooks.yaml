cluster: web
key-file: /etc/baton/key
nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
groups:
  web:
    virtual-addresses:
      - { address: 192.0.2.10/24, interface: eth0, label: "eth0:web" }
      - { address: "2001:db8::10/64", interface: eth0, preferred: true }
    priority: { alpha: 200, beta: 100 }
    run-hooks: when-final
    hooks: { master: /usr/bin/true }
    probes:
      nginx: { http: "http://127.0.0.1:80/", when-full: keep }
