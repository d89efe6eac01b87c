# The keys for a master or a service that is away for a moment, and TLS in a `redis` probe.

cluster: patient
key-file: /etc/baton/key
heartbeat: { timeout: 2s }

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  cache:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 200, beta: 100 }
    ride-through: 7s
    run-hooks: when-final
    hooks: { master: /bin/true }
    probes:
      redis: { redis: 127.0.0.1:6379, tls: true, verify: false }
      http: { http: "http://127.0.0.1/", debounce: 2s }
