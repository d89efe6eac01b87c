# A database behind a virtual address. The host itself is watched: the server's process, an uplink, the way to the
# routers, a disk, and a file through which other programs adjust the priority.

cluster: books
key-file: /etc/baton/key

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  books:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 150, beta: 100 }
    preempt-delay: 10s

    probes:
      # Its exit counts at once, or after `debounce: 1s` unless another has taken its place by then. Or, by name:
      # `process: postgres`, `process: { name: postgres, minimum: 2 }`.
      server:
        process: { pidfile: /run/postgresql/16-main.pid }

      # It takes connections, which it does not while it recovers. Nobody logs in.
      sessions:
        postgres: 127.0.0.1:5432

      # The virtual address is taken only where something listens that other hosts can reach. For one address: 192.0.2.10:5432, for UDP: 53/udp.
      listens:
        listener: 5432

      # The interface to the storage. That of the virtual address is watched anyway.
      storage-link:
        interface: eth1
        debounce: 2s              # default: 0s; how long a change must last

      # A host that reaches none of its routers is cut off, and gives the address up.
      routers:
        gateway: [192.0.2.1, 192.0.2.2]
        at-least: 1               # the default: one that answers is enough
        method: arp               # default: arp (neighbour discovery in IPv6) on the link, icmp behind a router

      # Full or read-only: another host serves better.
      disk:
        disk: /var/lib/postgresql
        free: 5%                  # or 2GiB; default: free space is not checked
        writable: true            # the default
        interval: 10s
        weight: -60

      # Holds a number from -254 to 254 that is added to the priority, say by a job that watches the replication.
      standing:
        file: /run/books/weight

      # `touch /run/books/away` sends the address away.
      here:
        file: { path: /run/books/away, must: not-exist }
