// The words of `virtual_server`, and of all that is in it. A check may have most of those that stand around it.

extension KnownWords {
  static let balancer: Table = serviceWords + memberWords + checkWords

  private static let serviceWords: Table = [
    (.translated("`servers`"), ["real_server"]),
    (.translated("`sorry-server`"), ["sorry_server", "sorry_server_lvs_method"]),
    (.translated("`port`"), ["protocol"]),
    (.translated("`scheduler`"), ["lb_algo", "lvs_sched"]),
    (.translated("`forwarding`"), ["lb_kind", "lvs_method"]),
    (.translated("`persistence`"), ["persistence_timeout"]),
    (.translated("`persistence-prefix`"), ["persistence_granularity"]),
    (.translated("`min-weight`"), ["quorum"]),
    (.translated("`hysteresis`"), ["hysteresis"]),
    (.dropped("the addresses of the servers say it"), ["ip_family"]),
    (
      .dropped("every host probes the servers all the time, so a new master already knows which have failed"),
      ["ha_suspend"]
    ),
    (.dropped("the sorry server always keeps its existing connections"), ["sorry_server_inhibit"]),
    (.dropped("a server that fails is always replaced by another one"), ["sh-fallback", "mh-fallback"]),
    (.dropped("the kernel does nothing with it"), ["nat_mask", "hashed"]),
    (.lost("clients are told apart by their address alone, and not by the port"), ["sh-port", "mh-port"]),
    (.lost("Baton sets no such flag for the kernel's scheduler"), ["flag-1", "flag-2", "flag-3"]),
    (
      .decision(
        "packets that a client sends from the same port go to the same server, until it is quiet for some minutes",
        advice: "shorten that time with `ipvsadm --set 0 0 SECONDS`"
      ),
      ["ops"]
    ),
    (
      .decision(
        "Baton tells clients apart by their address, and does not look into what they send",
        advice: "see whether `persistence` by address will do"
      ),
      ["persistence_engine"]
    ),
    (
      .decision(
        "no hook runs when a service has too little weight",
        advice: "`baton events --follow --json` prints it, and `server-up` and `server-down` run for each server"
      ),
      ["quorum_up", "quorum_down"]
    ),
    (mail, ["smtp_alert"]),
    (snmp, ["snmp_name"]),
  ]

  private static let memberWords: Table = [
    (.translated("`weight`"), ["weight"]),
    (.translated("`max-connections`"), ["uthreshold"]),
    (.translated("`resume-below`"), ["lthreshold"]),
    (.translated("`on-failure: drain`"), ["inhibit_on_failure"]),
    (.translated("the hooks `server-up` and `server-down`"), ["notify_up", "notify_down"]),
    (
      .dropped("a server counts as healthy until a probe has failed, and the first result counts at once"),
      ["alpha"]
    ),
    (.lost("no `server-down` runs when the agent stops"), ["omega"]),
  ]

  private static let checkWords: Table = [
    (
      .translated("`probe`"),
      [
        "TCP_CHECK", "HTTP_GET", "SSL_GET", "SMTP_CHECK", "DNS_CHECK", "MISC_CHECK", "UDP_CHECK", "PING_CHECK", "url",
        "path", "connect_ip", "connect_port", "host", "misc_path", "payload", "require_reply", "name", "type", "user",
      ]
    ),
    (.translated("`interval`"), ["delay_loop"]),
    (.translated("`timeout`"), ["connect_timeout", "misc_timeout"]),
    (.translated("`fall`"), ["retry", "nb_get_retry"]),
    (.translated("`fast-interval`"), ["delay_before_retry"]),
    (.translated("`host`"), ["virtualhost"]),
    (.translated("`expect-status`"), ["status_code"]),
    (.translated("`server-name`"), ["sni_name"]),
    (.dropped("an `https` probe always sends its `server-name`, or the name in `host`"), ["enable_sni"]),
    (.dropped("probes spread out by themselves"), ["warmup"]),
    (.dropped("`baton services` always says why a server fails"), ["log_all_failures"]),
    (.dropped("a probe speaks HTTP/1.1, and TLS as it should be"), ["http_protocol", "tls_compliant"]),
    (.dropped("a server recovers after one good answer"), ["fast_recovery"]),
    (.dropped("it is only a greeting"), ["helo_name"]),
    (.dropped("the kernel's routes say where a probe comes from"), ["bindto", "bind_if", "bind_port"]),
    (.lost("the packets of probes have no mark"), ["fwmark"]),
    (.lost("an answer may have any length"), ["min_reply_length", "max_reply_length"]),
    (
      .decision(
        "a probe compares no digest of a page",
        advice: "add `body-contains: TEXT` to the `probe`, with a text that only a good page has"
      ),
      ["digest"]
    ),
    (
      .decision(
        "regular expressions are not taken over, because not all of them mean the same",
        advice: "add `body-matches` or `body-lacks-match` to the `probe`"
      ),
      [
        "regex", "regex_no_match", "regex_options", "regex_min_offset", "regex_max_offset", "regex_stack",
      ]
    ),
    (
      .decision(
        "the weight of a server is that of the file, and any status but 0 is a failure",
        advice: "have the program exit with 0 while the server is healthy"
      ),
      ["misc_dynamic"]
    ),
    (
      .decision(
        "a server's weight does not depend on a file",
        advice: "`baton drain` takes a server out; or have an `exec` probe look at the file"
      ),
      ["FILE_CHECK", "track_file"]
    ),
    (bfd, ["BFD_CHECK"]),
  ]
}
