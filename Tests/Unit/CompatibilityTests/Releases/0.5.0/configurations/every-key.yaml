# Every key that the examples leave out, and most others, with a value that is not its default.

cluster: every-key
node: alpha
key-file: /etc/baton/key
heartbeat: { interval: 250ms, port: 7200, ping-vip: false }
startup-delay: 3s
carrier-delay: 2s
safety: quorum
arbiter:
  etcd:
    endpoints: ["https://192.0.2.21:2379", "https://192.0.2.22:2380"]
    prefix: /other/prefix
    lease: 5s
    server-name: etcd.example.org
    verify: true
    ca-file: /etc/baton/tls.crt
    client-certificate: /etc/baton/tls.crt
    client-key: /etc/baton/tls.key
    warn-expiry: 48h
on-arbiter-loss: drop
realtime: true
gate: true
control: { group: adm }
probes: { concurrency: 17 }
connection-sync: eth1

nodes:
  alpha: { addresses: [203.0.113.11, "2001:db8::11"], bind: [192.0.2.11, "2001:db8::11"] }
  beta: { addresses: [203.0.113.12, "2001:db8::12"], interfaces: { eth0: ens192 } }

groups:
  web:
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
      - { address: 10.0.0.1/24, interface: eth1, track: false, prefix-route: false }
    priority: { alpha: 150, beta: 120 }
    preempt: true
    preempt-delay: 7s
    when-all-fail: drop
    on-conflict: yield
    availability-target: 99.5%
    reset-connections: false
    announce: { count: 3, interval: 200ms, refresh: 30s, interfaces: [eth0] }
    routes:
      - { destination: 10.1.0.0/16, via: 192.0.2.1, source: 192.0.2.10, device: eth0, table: 100, metric: 50, mtu: 1400, onlink: true }
    rules:
      - { from: 192.0.2.0/24, to: 10.1.0.0/16, iif: eth1, fwmark: 7, table: 100, priority: 99 }
    services:
      http:
        port: 80
        address: 192.0.2.10
        scheduler: wrr
        forwarding: nat
        probe: { http: /health }
        on-failure: drain
        persistence: 5m
        persistence-prefix: 24
        min-weight: 2
        hysteresis: 1
        sorry-server: 127.0.0.1
        slow-start: 30s
        servers:
          - { address: 10.0.0.11, port: 8080, weight: 3, max-connections: 1000, resume-below: 500, probe: tcp }
          - { address: 10.0.0.12, forwarding: dr }
      marked: { mark: 9, servers: [10.0.0.13] }
    require:
      all: [http, { any: [grpc, redis] }, { at-least: 2, of: [postgres, dns, udp] }]
    hooks:
      master: { command: [/bin/true, master], timeout: 3s, user: nobody }
      backup: [/bin/true, backup]
      fault: [/bin/true, fault]
      conflict: [/bin/true, conflict]
      server-up: [/bin/true, up]
      server-down: [/bin/true, down]
      before-release: [/bin/true, release]
      before-promote: [/bin/true, promote]
      timeout: 4s
      user: root
    probes:
      http:
        http: https://127.0.0.1:8443/health
        method: POST
        host: www.example.org
        expect-status: [200, 204]
        expect-header:
          server: { is: nginx, is-not: other, contains: gin, lacks: debug, matches: "^n", lacks-match: "y$" }
          date: { present: true }
        body-contains: well
        body-lacks: sick
        body-matches: "w.ll"
        body-lacks-match: "s.ck"
        max-body: 64KiB
        server-name: web.example.org
        ca-file: /etc/baton/tls.crt
        client-certificate: /etc/baton/tls.crt
        client-key: /etc/baton/tls.key
        warn-expiry: 24h
        interval: 2s
        fast-interval: 500ms
        timeout: 400ms
        rise: 4
        fall: 5
        hold-down: 3s
        hold-down-max: 2m
        when-full: keep
      local: { http: "http://127.0.0.1/", socket: /run/web.sock, on-failure: ignore }
      grpc: { grpc: 127.0.0.1:50051, service: shop, host: shop.example.org, tls: true, verify: false }
      redis: { redis: 127.0.0.1:6379, password-file: /etc/baton/password, user: baton, role: master }
      postgres: { postgres: 127.0.0.1:5432, user: baton, database: shop }
      mysql: { mysql: 127.0.0.1:3306, galera: synced }
      dns: { dns: 127.0.0.1, query: example.org, type: AAAA, expect-address: "2001:db8::80" }
      unknown: { dns: 127.0.0.1, query: none.example.org, expect-rcode: NXDOMAIN }
      udp: { udp: 127.0.0.1:514, send: ping, expect: pong }
      mail: { tcp: 127.0.0.1:25, send: "NOOP\\r\\n", expect-lacks: busy, expect-matches: "^2", expect-lacks-match: "^5" }
      held: { tcp: 127.0.0.1:22, hold: true, weight: -40 }
      seen: { tcp: 127.0.0.1:80, peers: both }

  host:
    virtual-addresses: [192.0.2.20/24 on eth0]
    priority: { alpha: 100, beta: 200 }
    safety: available
    preempt: false
    virtual-mac: "02:00:00:00:00:20"
    require: { any: [pool, daemon] }
    probes:
      exec: { exec: [/bin/true, check], user: root }
      pool: { process: { name: nginx, minimum: 2 }, debounce: 1s }
      daemon: { process: { pidfile: /run/nginx.pid } }
      link: { interface: eth1 }
      routers: { gateway: [192.0.2.1, 192.0.2.2], at-least: 2, method: icmp, interface: eth0 }
      drain: { file: { path: /run/drain, must: not-exist } }
      disk: { disk: /var, free: 10%, writable: false }
      port: { listener: 53/udp }
