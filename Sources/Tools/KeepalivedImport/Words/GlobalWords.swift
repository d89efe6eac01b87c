// The words of `global_defs`, and those outside of all blocks.

extension KnownWords {
  static let staticNetwork = Fate.decision(
    "addresses, routes and rules that are static are not managed by Baton",
    advice: "put them into the network's own configuration (netplan, ifupdown, NetworkManager)"
  )

  static let packets: Fate = .dropped("it is about VRRP's packets, which Baton does not send")

  static let mail = Fate.translated("`hooks` that send mail")

  /// The example of the distributions has all of this, and no `smtp_alert`.
  private static let mailSettings = Fate.dropped(
    "keepalived sends mail about addresses only where `smtp_alert` says so"
  )

  static let snmp = Fate.lost(
    "`baton metrics`, `baton status --json` and `baton-web` tell the same in other ways"
  )

  private static let severalDaemons = Fate.lost("`batond --runtime-directory` is for several daemons on one host")

  static let outside: Table = [
    (.translated("`groups`"), ["vrrp_instance", "vrrp_sync_group"]),
    (.translated("`probes`"), ["vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file"]),
    (.translated(""), ["global_defs"]),
    (.translated("what the files have"), ["include", "includer", "includem", "includew", "includeb", "includea"]),
    (.translated("`carrier-delay` and `startup-delay`"), ["interface_up_down_delays"]),
    (.dropped("`announce` sets the rate of gratuitous ARP"), ["garp_group"]),
    (
      .dropped("the kernel reports what happens to an interface, so no polling is needed"),
      ["linkbeat_use_polling", "linkbeat_interfaces"]
    ),
    (.dropped("a stopping agent waits for its hooks"), ["child_wait_time"]),
    (
      severalDaemons,
      ["instance", "net_namespace", "net_namespace_ipvs", "use_pid_dir", "namespace_with_ipsets"] + processNames
    ),
    (staticNetwork, ["static_ipaddress", "static_routes", "static_rules", "track_group"]),
    (bfd, ["bfd_instance"]),
    (.translated("`services`"), ["virtual_server", "virtual_server_group"]),
    (
      .decision(
        "the certificates for checks are not taken over",
        advice: "write `ca-file`, `client-certificate` and `client-key` into the `probe` of the service"
      ),
      ["SSL"]
    ),
  ]

  private static let processNames = ["process_names", "process_name", "vrrp_process_name"]

  static let globalDefinitions: Table = [
    (.translated("the name of the node, if it can be a host's"), ["router_id", "lvs_id"]),
    (.translated("`user` of hooks and of `exec` probes"), ["script_user"]),
    (.translated("the interface of addresses that name none"), ["default_interface"]),
    (.translated("`startup-delay`"), ["vrrp_startup_delay", "vrrp_delay_after_boot"]),
    (
      .translated("`announce`, if it is not the usual"),
      [
        "vrrp_garp_master_repeat", "vrrp_garp_master_refresh", "vrrp_garp_interval", "vrrp_gna_interval",
      ]
    ),
    (
      .translated("`realtime`"),
      ["max_auto_priority", "vrrp_rt_priority", "vrrp_priority", "vrrp_no_swap"]
    ),
    (.dropped("Baton always refuses programs that users other than root could modify"), ["enable_script_security"]),
    (.dropped("programs run with the groups of their user"), ["set_supplementary_groups", "use_symlink_paths"]),
    (.dropped("an interface may come and go at any time"), ["dynamic_interfaces"]),
    (.dropped("Baton blocks the VIPs on a backup with its own nf_tables rules"), filters),
    (.translated("`heartbeat.timeout`"), ["vrrp_down_timer_adverts"]),
    (
      packets,
      [
        "vrrp_version", "version", "vrrp_strict", "vrrp_skip_check_adv_addr", "vrrp_check_unicast_src",
        "vrrp_mcast_group4",
        "vrrp_mcast_group6", "vrrp_higher_prio_send_advert", "vrrp_lower_prio_no_advert",
        "vrrp_owner_ignore_adverts", "v3_checksum_as_v2", "log_unknown_vrids", "vrrp_rx_bufs_policy",
        "vrrp_rx_bufs_multiplier", "disable_local_igmp",
      ]
    ),
    (
      .dropped("a new master announces its addresses in several rounds, and again after it has seen another master"),
      [
        "vrrp_garp_master_delay", "garp_master_delay", "vrrp_garp_master_refresh_repeat", "vrrp_garp_lower_prio_repeat",
        "vrrp_garp_lower_prio_delay", "vrrp_min_garp", "vrrp_garp_extra_if", "vrrp_vmac_garp_intvl",
      ]
    ),
    (
      .dropped("a reload takes a whole file or nothing, and any file can be tried before with `baton check`"),
      ["reload_check_config", "reload_time_file", "reload_repeat", "reload_file", "config_save_dir", "include_check"]
    ),
    (
      .dropped("`baton status --json` answers at any time"),
      [
        "json_version", "state_dump_file", "stats_dump_file", "json_dump_file", "state_file_location",
        "stats_file_location",
        "json_file_location", "data_use_instance",
      ]
    ),
    (.dropped("Baton needs no such setting"), internals),
    (mail, ["smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker"]),
    (mailSettings, mailWords),
    (snmp, snmpWords),
    (severalDaemons, ["instance", "net_namespace", "use_pid_dir"] + processNames),
    (
      .lost("hooks run on state changes, and `baton events --follow --json` prints them as they happen"),
      [
        "notify_fifo", "notify_fifo_script", "vrrp_notify_fifo", "vrrp_notify_fifo_script",
        "vrrp_notify_priority_changes",
        "fifo_write_vrrp_states_on_reload",
      ]
    ),
    (
      .decision(
        "Baton runs no program when its agent starts or stops",
        advice: "write `ExecStartPre=` and `ExecStopPost=` with `systemctl edit batond`"
      ),
      ["startup_script", "startup_script_timeout", "shutdown_script", "shutdown_script_timeout"]
    ),
    (.translated("`connection-sync`, if there are services"), ["lvs_sync_daemon"]),
    (.lost("the kernel's default connection timeouts apply; `ipvsadm --set` changes them"), ["lvs_timeouts"]),
    (
      .lost("the hooks `server-up` and `server-down` report changes of servers, and so does `baton events --follow`"),
      fifos
    ),
    (.dropped("services come and go with the addresses, and Baton changes only what differs"), flushes),
    (.dropped("Baton needs no such setting to look after virtual services"), balancerWords),
  ]

  private static let filters = [
    "nftables", "nftables_priority", "nftables_counters", "nftables_ifindex", "vrrp_iptables", "vrrp_ipsets",
  ]

  private static let mailWords = [
    "notification_email", "notification_email_from", "smtp_server", "smtp_helo_name", "smtp_connect_timeout",
    "no_email_faults", "no_checker_emails",
  ]

  private static let snmpWords = [
    "enable_snmp_vrrp", "enable_snmp_keepalived", "enable_snmp_checker", "enable_snmp_rfc", "enable_snmp_rfcv2",
    "enable_snmp_rfcv3", "enable_traps", "snmp_socket", "snmp_vs_stats_update_interval",
    "snmp_rs_stats_update_interval",
    "enable_dbus", "dbus_service_name", "dbus_no_interface_name",
  ]

  /// How keepalived uses the processor, memory and disk.
  private static let internals = [
    "min_auto_priority_delay", "vrrp_cpu_affinity", "vrrp_rlimit_rttime", "vrrp_rlimit_rtime",
    "vrrp_netlink_cmd_rcv_bufs",
    "vrrp_netlink_cmd_rcv_bufs_force", "vrrp_netlink_monitor_rcv_bufs", "vrrp_netlink_monitor_rcv_bufs_force",
    "process_monitor_rcv_bufs", "process_monitor_rcv_bufs_force", "umask", "random_seed", "tmp_config_directory",
    "iproute_usr_dir", "iproute_etc_dir", "vmac_prefix", "vmac_addr_prefix", "bfd_process_name", "bfd_priority",
    "bfd_no_swap", "bfd_rt_priority", "bfd_cpu_affinity", "bfd_rlimit_rttime", "bfd_rlimit_rtime",
  ]

  private static let fifos = ["lvs_notify_fifo", "lvs_notify_fifo_script"]
  private static let flushes = ["lvs_flush", "lvs_flush_on_stop", "lvs_flush_onstop"]

  private static let balancerWords = [
    "checker_process_name", "lvs_process_name", "checker_priority", "checker_no_swap", "checker_rt_priority",
    "checker_cpu_affinity", "checker_rlimit_rttime", "checker_rlimit_rtime", "checker_log_all_failures",
    "lvs_netlink_cmd_rcv_bufs", "lvs_netlink_cmd_rcv_bufs_force", "lvs_netlink_monitor_rcv_bufs",
    "lvs_netlink_monitor_rcv_bufs_force", "rs_init_notifies", "nftables_ipvs", "nftables_ipvs_priority",
    "nftables_ipvs_start_fwmark",
  ]
}
