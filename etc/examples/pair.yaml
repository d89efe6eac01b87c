# Two hosts, one virtual address. The same file goes to both hosts: each finds itself under `nodes` by its host name.
#
#   baton check baton.yaml       validates this file, and prints the failover times
#   baton keygen /etc/baton/key  creates the key
#   baton apply baton.yaml       copies both to the hosts, and starts Baton

cluster: web
key-file: /etc/baton/key          # readable by root alone; a relative path starts at this file's directory

heartbeat:
  # interval: 100ms               # the default, 5ms to 60s; if it is set, hooks do not lengthen the timeout
  port: 7112                      # UDP

#control:
#  group: adm                      # members of this Unix group may run `baton status`; without it those of `baton` may

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  web:
    virtual-addresses:
      - 192.0.2.10/24 on eth0
    priority: { alpha: 200, beta: 100 }   # 1 to 254; the healthy node with the highest priority holds the VIPs
    preempt: true                 # alpha takes the group back when it returns ...
    preempt-delay: 5s             # ... and has been healthy for this long
    probes:
      nginx:
        tcp: 127.0.0.1:80         # an address, never a name: a probe must not depend on DNS
        interval: 500ms
