cluster: web
key-file: /etc/baton/key
heartbeat: { interval: 100ms, port: 7112 }
realtime: true
control: { group: adm }
nodes:
  alpha: { addresses: [192.0.2.11, 198.51.100.11] }
  beta: { addresses: [192.0.2.12, 198.51.100.12] }
groups:
  web:
    virtual-addresses:
      - { address: 192.0.2.10/24, interface: eth0 }
      - 2001:db8::10/64 on eth0
    priority: { alpha: 200, beta: 100 }
    preempt: false
    probes:
      http: { http: "http://127.0.0.1:80/health", host: example.org, expect-status: [200, 204, 300-399], fall: 2 }
      port: { tcp: 127.0.0.1:5432, interval: 500ms, weight: -120 }
