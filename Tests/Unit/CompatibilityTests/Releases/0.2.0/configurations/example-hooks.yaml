# A service with a check of its own, and programs that hear of what happens to the address.

cluster: files
key-file: /etc/baton/key

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  files:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 150, beta: 100 }
    preempt-delay: 10s

    probes:
      # Passes when the program ends with status 0. No shell reads this: each argument is a text of its own.
      replica:
        exec: [/usr/local/lib/check-replica, --max-lag, "5"]
        user: nobody              # the default
        interval: 5s
        timeout: 2s               # then it is stopped, with everything that it started

    hooks:
      # Told after the fact, in order, one at a time; nothing waits for them. What happened is in $BATON_* and, as JSON,
      # on standard input.
      master: [/etc/baton/hook, up]
      backup: [/etc/baton/hook, down]
      fault: [/etc/baton/hook, down]
      # Asked in a planned handover, before the address goes. A failover never waits for it.
      before-release: { command: [/etc/baton/drain], timeout: 30s }
      # Asked before this node becomes master; another status than 0 refuses. Every failover takes as much longer.
      before-promote: { command: [/etc/baton/fence], timeout: 5s }
      user: root                  # the default
      timeout: 10s                # the default
