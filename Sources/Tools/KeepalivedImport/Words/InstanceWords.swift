// The words of `vrrp_instance`, and of what is around it.

extension KnownWords {
  static let instance: Table = [
    (.translated("the interface of the addresses"), ["interface"]),
    (.translated("`priority`, for each node"), ["priority"]),
    (
      .translated(
        """
        `virtual-addresses`. A VIP has a short lifetime, which the master renews. Beside another address of its subnet \
        it is a /32 or /128, and that address decides the route and the IPv4 source. Baton adds a missing route to the \
        subnet itself, with the highest metric
        """
      ),
      ["virtual_ipaddress", "virtual_ipaddress_excluded"]
    ),
    (.translated("`nodes`"), ["unicast_peer", "unicast_src_ip", "mcast_src_ip"]),
    (.translated("`heartbeat.timeout`, and `heartbeat.interval` if it is below 0.1"), ["advert_int"]),
    (.translated("`heartbeat.timeout`"), ["down_timer_adverts"]),
    (.translated("`preempt`"), ["nopreempt", "preempt"]),
    (.translated("`preempt-delay`"), ["preempt_delay"]),
    (.translated("`probes`"), ["track_script", "track_interface", "track_process", "track_file", "vrrp_track_file"]),
    (.translated("`hooks`"), ["notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"]),
    (.translated("`key-file`"), ["authentication", "auth_hmac"]),
    (
      .translated("`track: false` of each address, which ignores a lost carrier and a silent link"),
      ["dont_track_primary"]
    ),
    (
      .translated("`announce`, if it is not the usual"),
      ["garp_master_repeat", "garp_master_refresh"]
    ),
    (.dropped("groups have names, and need no number"), ["virtual_router_id"]),
    (.dropped("the nodes find out at the start who is master"), ["state"]),
    (
      .dropped("a new master announces its addresses in several rounds, and again after it has seen another master"),
      [
        "garp_master_delay", "garp_master_refresh_repeat", "garp_lower_prio_repeat", "garp_lower_prio_delay",
        "garp_interval", "garp_extra_if", "vmac_garp_intvl",
      ]
    ),
    (
      packets,
      [
        "version", "vrrp_version", "native_ipv6", "skip_check_adv_addr", "strict_mode", "check_unicast_src",
        "unicast_ttl",
        "old_unicast_checksum", "v3_checksum_as_v2", "mcast_dst_ip", "higher_prio_send_advert", "lower_prio_no_advert",
        "owner_ignore_adverts", "kernel_rx_buf_size", "unicast_fault_no_peer",
      ]
    ),
    (
      .dropped("a master that is late gives up its addresses by itself, because they are a lease"),
      ["timer_expired_backup", "thread_timer_expired"]
    ),
    (.dropped("clients reach the addresses in any case"), ["accept"]),
    (.dropped("removing a VIP takes no other address along"), ["promote_secondaries"]),
    (.dropped("keepalived does nothing with it either"), ["debug"]),
    (.dropped("Baton always notices when a node's own address goes"), ["track_src_ip"]),
    (.dropped("the kernel reports what happens to an interface, so no polling is needed"), ["linkbeat_use_polling"]),
    (mail, ["smtp_alert"]),
    (
      .lost("no hook runs then; `baton events --follow` shows such changes"),
      ["notify_master_rx_lower_pri", "notify_priority_changes", "notify_deleted"]
    ),
    (
      .decision(
        "addresses always answer on their host",
        advice: "a packet filter can drop what is sent to them"
      ),
      ["no_accept"]
    ),
    (
      .decision(
        "a group needs an address",
        advice: "give it one, or let a `provider` move a cloud's address"
      ),
      ["no_virtual_ipaddress"]
    ),
    (.translated("`virtual-mac`"), ["use_vmac"]),
    (.lost("only `use_vmac` gives the addresses of a group a virtual MAC address"), ["use_vmac_addr"]),
    (.dropped("heartbeats always go through the host's own interfaces"), ["vmac_xmit_base"]),
    (.dropped("it has the MAC address of the interface below, which neighbours see in Baton anyway"), ["use_ipvlan"]),
    (.decision("heartbeats go through the main routing table", advice: "route the nodes' addresses there"), ["vrf"]),
    (
      .translated(
        """
        `routes`, with Baton's protocol number, and with link scope if they have no gateway. Beside a route of the host \
        with the same destination and metric, Baton adds only an IPv4 route whose `src` is a VIP; such a default \
        route has site scope
        """
      ),
      ["virtual_routes"]
    ),
    (.translated("`rules`, with Baton's protocol number"), ["virtual_rules"]),
    (bfd, ["track_bfd"]),
    (.translated("`connection-sync`, if there are services"), ["lvs_sync_daemon_interface"]),
  ]

  static let syncGroup: Table = [
    (.translated("one group for all members"), ["group"]),
    (.translated("`probes`"), ["track_script", "track_interface", "track_process", "track_file"]),
    (.translated("`hooks`"), ["notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"]),
    (.dropped("the members are one group, with one priority"), ["global_tracking", "sync_group_tracking_weight"]),
    (
      .lost("no hook runs then; `baton events --follow` shows such changes"),
      ["notify_priority_changes", "notify_deleted"]
    ),
    (mail, ["smtp_alert"]),
    (bfd, ["track_bfd"]),
  ]

  static let authentication: Table = [
    (
      .translated("`key-file`: every heartbeat is signed with a key of 256 bits"),
      ["auth_type", "auth_pass", "key", "active_key", "time_window", "anti_replay", "mode"]
    )
  ]

  static let bfd = Fate.decision(
    "Baton does not speak BFD",
    advice: "heartbeats find a dead node as fast; for a router, add a probe such as `gateway: 192.0.2.1`"
  )
}
