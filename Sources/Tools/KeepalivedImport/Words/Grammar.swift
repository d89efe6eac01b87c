// What may follow each word, how often it may stand in a block, and where. A translated word that is not named here
// takes one value and no block, and the last of several counts. `Screening` reports whatever does not fit.

/// The form of keepalived's statements, as far as the importer reads them.
enum Grammar {
  /// What stands in braces after a word.
  enum Block {
    case none
    /// Statements, which begin with words of keepalived.
    case statements
    /// Values such as addresses, a line for each.
    case values
  }

  /// What keepalived does when a word stands twice in a block.
  enum Repetition {
    case adds, firstCounts, lastCounts
    /// The blocks are read as one.
    case merges
  }

  /// The blocks of `Section.balancer`.
  enum Level: String {
    case service = "`virtual_server`"
    case server = "`real_server`"
    case check = "a check"
    case page = "`url`"
  }

  private static let checks: Set<String> = [
    "TCP_CHECK", "HTTP_GET", "SSL_GET", "SMTP_CHECK", "DNS_CHECK", "MISC_CHECK", "UDP_CHECK", "PING_CHECK",
  ]
  private static let named: Set<String> = [
    "vrrp_instance", "vrrp_sync_group", "vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file",
    "virtual_server_group",
  ]
  private static let blocks: Set<String> = checks.union([
    "global_defs", "authentication", "auth_hmac", "url", "host", "virtual_server", "real_server",
  ])
  private static let lists: Set<String> = [
    "virtual_ipaddress", "virtual_ipaddress_excluded", "virtual_routes", "virtual_rules", "unicast_peer", "group",
    "track_script", "track_interface", "track_process", "track_file", "vrrp_track_file", "interface_up_down_delays",
  ]
  private static let hooks: Set<String> = [
    "notify", "notify_master", "notify_backup", "notify_fault", "notify_stop", "notify_up", "notify_down",
  ]

  /// Words that are reported as left out, and whose value is read all the same.
  static let readAnyway: Set<String> = ["state", "virtual_router_id", "version", "vrrp_version"]

  /// Words for which keepalived refuses 0, and goes on as without the line.
  static let refusingZero: Set<String> = [
    "persistence_timeout", "quorum", "rise", "fall", "priority", "advert_int", "interval", "timeout", "delay_loop",
    "connect_timeout", "misc_timeout",
  ]

  /// Two words for one setting.
  static let synonyms: [String: String] = KnownWords.successors.merging([
    "mcast_src_ip": "unicast_src_ip", "lvs_sched": "lb_algo", "lvs_method": "lb_kind", "preempt": "nopreempt",
    "terminate_delay": "delay",
  ]) { first, _ in first }

  static func block(of word: String, in section: Section) -> Block {
    if word == "virtual_server_group" { return .values }
    if blocks.contains(word) || (section == .outside && named.contains(word)) { return .statements }
    return lists.contains(word) ? .values : .none
  }

  /// Whether the value after the word tells blocks of the same kind apart.
  static func hasName(_ word: String, in section: Section) -> Bool { section == .outside && named.contains(word) }

  /// How many values are read after the word.
  static func values(of statement: Statement, in section: Section) -> ClosedRange<Int> {
    let word: String = statement.name
    if hasName(word, in: section) { return 1...1 }
    switch word {
    case "virtual_server", "real_server": return 0...2
    case "sorry_server": return 1...2
    case _ where hooks.contains(word): return 1...2
    case _ where block(of: word, in: section) != .none: return 0...0
    case "nopreempt", "preempt", "dont_track_primary", "vrrp_no_swap": return 0...0
    case "persistence_timeout", "inhibit_on_failure", "max_auto_priority": return 0...1
    case "smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker": return 0...1
    case "use_vmac", "require_reply": return 0...Int.max
    case "script", "process", "misc_path", "status_code", "payload", "key": return 1...Int.max
    case "lb_kind", "lvs_method", "sorry_server_lvs_method": return statement.value == "TUN" ? 1...Int.max : 1...1
    case "weight":
      return section != .balancer && ["reverse", "noreverse"].contains(statement.arguments.dropFirst().first)
        ? 1...2 : 1...1
    default: return 1...1
    }
  }

  /// What is lost with values that keepalived reads and the importer does not; nil where keepalived reads none either.
  static func loss(after word: String) -> String? {
    if hooks.contains(word) || word == "user" || word == "script_user" {
      return "programs run with the groups of their user"
    }
    return word == "lvs_sync_daemon" ? "connections are synchronised for all groups, with Baton's own settings" : nil
  }

  /// The values that keepalived knows for a word; nil where its reader judges them.
  static func choices(of word: String) -> [String]? {
    switch word {
    case "state": ["MASTER", "BACKUP"]
    case "protocol": ["TCP", "UDP", "SCTP", "tcp", "udp", "sctp", "Tcp", "Udp"]
    case "version", "vrrp_version": ["2", "3"]
    case "inhibit_on_failure", "smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker":
      ["on", "off", "true", "false", "yes", "no"]
    default: nil
    }
  }

  static func repetition(of word: String, in section: Section) -> Repetition {
    switch word {
    case "global_defs", "authentication": .merges
    // Instances of one name are a mistake, which `HostFile` reports.
    case "vrrp_instance", "status_code", "key": .adds
    case _ where hasName(word, in: section) || hooks.contains(word): .firstCounts
    case "group", "name", "sni_name", "file", "process", "version", "lvs_sync_daemon", "lvs_sync_daemon_interface":
      .firstCounts
    case "weight" where section == .trackFile || section == .trackProcess: .firstCounts
    default: block(of: word, in: section) == .none ? .lastCounts : .adds
    }
  }

  /// The blocks of a `virtual_server` in which a translated word has its meaning.
  static func levels(of word: String) -> [Level] {
    switch word {
    case "real_server", "sorry_server", "sorry_server_lvs_method", "protocol", "lb_algo", "lvs_sched", "lb_kind",
      "persistence_timeout", "persistence_granularity", "quorum", "hysteresis":
      [.service]
    case "weight", "lvs_method", "inhibit_on_failure", "smtp_alert": [.service, .server]
    case "uthreshold", "lthreshold", "notify_up", "notify_down": [.server]
    case _ where checks.contains(word): [.server]
    case "delay_loop", "connect_timeout", "retry", "nb_get_retry", "delay_before_retry": [.service, .server, .check]
    case "url", "host", "connect_ip", "connect_port", "misc_path", "misc_timeout", "payload", "require_reply", "name",
      "type", "user", "sni_name":
      [.check]
    case "path", "status_code": [.page]
    default: [.service, .server, .check, .page]
    }
  }
}
