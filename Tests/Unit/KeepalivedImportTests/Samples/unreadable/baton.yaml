# Made from keepalived's files by `baton import keepalived`. The same file on every host.
# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.
# `baton check` says what follows from this file.
cluster: main
key-file: key  # beside this file
# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.
heartbeat: { timeout: 2542ms }  # was: advert_int

nodes:
  NAME-1: { address: ADDRESS }  # keepalived.conf

groups:
  VI_1:
    # was: vrrp_instance VI_1
    priority: { NAME-1: 254 }
    probes:
      eth0:
        interface: eth0
        rise: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
  VI_2:
    # was: vrrp_instance VI_2
    priority: { NAME-1: 100 }
    probes:
      eth0:
        interface: eth0
        rise: 1
    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere
