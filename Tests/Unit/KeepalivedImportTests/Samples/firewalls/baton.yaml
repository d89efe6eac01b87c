# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2740ms }  # was: advert_int

nodes:
  fw1: { addresses: [198.51.100.11, 10.0.0.11] }  # fw1/keepalived.conf
  fw2: { addresses: [198.51.100.12, 10.0.0.12] }  # fw2/keepalived.conf

groups:
  gateway:
    # was: vrrp_instance outside and inside (virtual_router_id 10, 11)
    interface: eth0
    virtual-addresses:
      - 198.51.100.10/24
      - 10.0.0.10/24 on eth1
      - 10.0.1.10/24 on eth3
      - "2001:db8::10/64 on eth1"
    priority: { fw1: 150, fw2: 100 }
    probes:
      # keepalived ignores its weight in a sync group, so this is only shown. To have it count, remove `on-failure`.
      uplink:
        gateway: 198.51.100.1
        method: icmp
        interval: 5s
        timeout: 1s
        rise: 1
        fall: 1
        on-failure: ignore
      eth2:
        interface: eth2
        rise: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
    hooks:
      master: [/bin/sh, "-c", "/etc/conntrackd/primary-backup.sh primary; /usr/lib/baton/keepalived-notify GROUP gateway 'fw1=0 fw2=0' /usr/local/bin/tell 'the team'"]
      backup: [/usr/lib/baton/keepalived-notify, GROUP, gateway, fw1=0 fw2=0, /usr/local/bin/tell, the team]
      fault: [/bin/sh, "-c", "case $BATON_REASON in *'the agent is shutting down') ;; *) /etc/conntrackd/primary-backup.sh fault;; esac; /usr/lib/baton/keepalived-notify GROUP gateway 'fw1=0 fw2=0' /usr/local/bin/tell 'the team'"]
      timeout: 1m
