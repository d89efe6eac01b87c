# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  db1: { address: 192.0.2.11 }  # db1/keepalived.conf
  db2: { address: 192.0.2.12 }  # db2/keepalived.conf

groups:
  db:
    # was: vrrp_instance db (virtual_router_id 30)
    interface: eth0
    virtual-addresses:
      - 192.0.2.10/24
    priority: { db1: 150, db2: 100 }
    probes:
      mysql:
        exec: [/usr/bin/env, mysqladmin, "--defaults-file=/etc/mysql/check.cnf", ping]
        user: mysql
        interval: 2s
        timeout: 2s
        rise: 1
        fall: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
    hooks:
      master: [/bin/sh, "-c", "/etc/keepalived/role.sh 'read write' db; /usr/lib/baton/keepalived-notify INSTANCE db 'db1=150 db2=100' /etc/keepalived/notify.sh"]
      backup: [/bin/sh, "-c", "/etc/keepalived/role.sh 'read only' db; /usr/lib/baton/keepalived-notify INSTANCE db 'db1=150 db2=100' /etc/keepalived/notify.sh"]
      fault: [/bin/sh, "-c", "case $BATON_REASON in *'the agent is shutting down') /etc/keepalived/stopped.sh;; *) /etc/keepalived/role.sh none db;; esac; /usr/lib/baton/keepalived-notify INSTANCE db 'db1=150 db2=100' /etc/keepalived/notify.sh"]
      timeout: 1m
