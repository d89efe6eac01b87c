# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2730ms }  # was: advert_int
# As with keepalived, the last host goes on. With `quorum`, a network partition never causes split brain.
safety: available

nodes:
  kube-1: { address: 192.0.2.21 }  # master-1.conf
  kube-2: { address: 192.0.2.22 }  # master-2.conf
  kube-3: { address: 192.0.2.23, interfaces: { eth0: ens3 } }  # master-3.conf

groups:
  VI_API:
    # was: vrrp_instance VI_API (virtual_router_id 160)
    interface: eth0
    virtual-addresses:
      - 192.0.2.20/24
    priority: { kube-1: 103, kube-2: 102, kube-3: 101 }
    probes:
      check_apiserver:
        exec: [/etc/keepalived/check_apiserver.sh]
        user: nobody
        interval: 10s
        fast-interval: 3s
        timeout: 10s
        rise: 2
        fall: 10
        weight: -2
      # was: [[ -f /etc/keepalived/down ]] && exit 1 || exit 0
      no_maintenance:
        file: { path: /etc/keepalived/down, must: not-exist }
        rise: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
