# A web service behind a virtual address, watched by two probes: when it dies, the address moves to the other host.

cluster: shop
key-file: /etc/baton/key

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  shop:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 150, beta: 100 }
    preempt-delay: 10s

    probes:
      # The service itself. The probe keeps its connection open, so the death of the process is noticed at once.
      service:
        http: http://127.0.0.1:8080/health
        method: GET               # the default
        host: shop.example.org    # default: the address of the URL
        expect-status: [200, 204] # default: 200-399
        body-contains: ok         # default: any body will do
        interval: 1s              # the default; from the start of one attempt to the start of the next
        timeout: 500ms            # default: 1s, but never more than the interval
        rise: 2                   # the default: successes in a row until it counts as healthy again
        fall: 3                   # the default: failures in a row until it counts as failed
        on-failure: ineligible    # the default: the VIP moves to a healthy host, if there is one
        # Let the other host probe as well, here at 192.0.2.11:8080. The service then fails only if both probes fail
        # (`both`), or as soon as one does (`either`). The service must listen on that address for this.
        # peers: both

      # Something the service can do without: a failure lowers the priority (150 - 60 = 90, less than beta's 100), so
      # the address moves to beta if beta is better off, and stays if beta has the same trouble.
      cache:
        redis: 127.0.0.1:6379     # or unix:/run/redis/redis-server.sock
        weight: -60
