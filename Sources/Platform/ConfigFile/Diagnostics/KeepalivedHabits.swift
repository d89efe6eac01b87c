// Most users come from keepalived, and bring its keywords or its whole file.

import Base

/// Recognises keepalived's language in a file that has errors.
enum KeepalivedHabits {
  /// Baton's replacement for some of keepalived's keywords.
  struct Counterpart {
    let keywords: [String]
    /// The key that is not reported as missing too.
    let key: String?
    let advice: String

    fileprivate init(_ keywords: String, key: String? = nil, _ advice: String) {
      (self.keywords, self.key, self.advice) = (keywords.split(separator: " ").map(String.init), key, advice)
    }
  }

  private static let blocks: Set<Substring> = [
    "global_defs", "vrrp_instance", "vrrp_script", "vrrp_sync_group", "virtual_server",
  ]

  private static let counterparts: [Counterpart] =
    [
      Counterpart("state", "remove it: the node with the highest `priority` becomes master"),
      Counterpart("vrrp_instance vrrp_instances vrrp_sync_group", key: "groups", "write each as one of the `groups`"),
      Counterpart("global_defs", "remove it: settings of the cluster stand at the top level"),
      Counterpart("router_id", "remove it: a host finds its name under `nodes`"),
      Counterpart(
        "virtual_ipaddress virtual_ipaddresses virtual_ipaddress_excluded virtual_ip vip vips",
        key: "virtual-addresses",
        "write `virtual-addresses: [192.0.2.10/24 on eth0]` in the group"
      ),
      Counterpart("dev", "write `interface`, or `device` in a route"),
      Counterpart("virtual_router_id vrid", "a group needs no number; with `protocol: vrrp`, write `virtual-router`"),
      Counterpart("advert_int", "write `heartbeat: { interval: 1s }` at the top level, or `interval` under `vrrp`"),
      Counterpart("unicast_peer unicast_src_ip", "write each host's `address` under `nodes`"),
      Counterpart("authentication auth_type auth_pass", "remove it: the `key-file` signs all heartbeats"),
      Counterpart("track_script vrrp_script", "write `probes: { check: { exec: [/PATH/TO/SCRIPT] } }` in the group"),
      Counterpart("script", key: "exec", "write `exec: [/PATH/TO/SCRIPT]` in a probe"),
      Counterpart("script_user", "write `user` in the probe or under `hooks`"),
      Counterpart("notify", "write `master`, `backup` and `fault` under the group's `hooks`"),
      Counterpart("notify_stop", "write `hooks: { fault: [/PATH/TO/SCRIPT] }`, which also runs at a stop"),
      Counterpart("smtp_alert notification_email", "run /usr/lib/baton/mail-hook from the group's `hooks`"),
      Counterpart("garp_master_repeat", "write `announce: { count: 5 }` in the group"),
      Counterpart("garp_master_refresh", "write `announce: { refresh: 60s }` in the group"),
    ]
    + ["master", "backup", "fault"].map {
      Counterpart("notify_\($0)", "write `hooks: { \($0): [/PATH/TO/SCRIPT] }` in the group")
    }
    + [("interface", "eth1"), ("process", "nginx"), ("file", "/PATH/TO/FILE")].map { (kind: String, target: String) in
      Counterpart("track_\(kind) vrrp_track_\(kind)", "write `probes: { check: { \(kind): \(target) } }` in the group")
    }
    + [
      ("use_vmac", "virtual-mac"), ("virtual_routes", "routes"), ("virtual_rules", "rules"),
      ("virtual_server", "services"), ("real_server", "servers"), ("lb_algo lvs_sched", "scheduler"),
      ("lb_kind lvs_method", "forwarding"), ("persistence_timeout", "persistence"),
    ].map { (keywords: String, key: String) in Counterpart(keywords, key: key, "Baton's key for it is `\(key)`") }

  /// The counterpart of a keyword, which may be written with hyphens like Baton's keys.
  static func counterpart(of key: String) -> Counterpart? {
    let keyword = String(key.map { $0 == "-" ? "_" : $0 })
    return counterparts.first { $0.keywords.contains(keyword) }
  }

  /// The only error for a keepalived.conf; nil for any other file.
  static func refusal(of bytes: [UInt8], named file: String) -> Diagnostic? {
    let starts: [Substring] = DecodedText(bytes).text.split(whereSeparator: \.isNewline).map { line in
      line.drop(while: \.isWhitespace).prefix { !$0.isWhitespace && $0 != "{" }
    }
    guard starts.contains(where: blocks.contains), !starts.contains("groups:") else { return nil }
    return Diagnostic(
      file: file,
      position: .wholeFile,
      severity: .error,
      message: "this is a configuration of keepalived",
      suggestion: "convert it with `baton import keepalived \(shellWord(path: file))`"
    )
  }
}
