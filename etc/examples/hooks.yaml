# A service with a check script, and hooks that run when the VIP moves.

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
      # Passes on exit status 0. There is no shell: each list item is one argument.
      replica:
        exec: [/usr/local/lib/check-replica, --max-lag, "5"]
        user: nobody              # the default
        interval: 5s
        timeout: 2s               # then its process group is killed

    # Hooks that promote, mount, or stop what must not run twice must not wait.
    run-hooks: at-once            # the default
    hooks:
      # These run after the change, one at a time, and delay no move. The event is in $BATON_* and, as JSON,
      # on standard input.
      master: [/etc/baton/hook, up]
      backup: [/etc/baton/hook, down]
      fault: [/etc/baton/hook, down]
      # Runs in a planned handover, before the VIP is removed. A failover never waits for it.
      before-release: { command: [/etc/baton/drain], timeout: 30s }
      # Runs before this node becomes master; a non-zero status refuses. Its run time adds to every failover.
      before-promote: { command: [/etc/baton/fence], timeout: 5s }
      user: root                  # the default
      timeout: 1m                 # the default; for before- hooks it is 10s

  proxy:
    virtual-addresses: [192.0.2.20/24 on eth0]
    priority: { alpha: 150, beta: 100 }
    # Hooks that notify or restart can wait until a move is final. A hiccup then runs none, and breaks no connection.
    run-hooks: when-final
    hooks:
      master: [/usr/bin/systemctl, restart, haproxy]
      fault: [/usr/lib/baton/mail-hook, ops@example.org]
