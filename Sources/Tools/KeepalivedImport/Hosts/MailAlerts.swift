// `smtp_alert` becomes hooks that run `mail-hook`, which uses the local `sendmail`; keepalived speaks SMTP itself.

import Base

/// What one host's `global_defs` say of mail.
struct MailAlerts {
  /// The path of `mail-hook`.
  var program: String = ""
  private var recipients: [String] = []
  private var sender: String?
  private var server: Statement?
  /// The global `smtp_alert`, `smtp_alert_vrrp` and `smtp_alert_checker`.
  private var switches: [String: Bool] = [:]
  private var skipsFaults: Bool = false
  /// About addresses that cannot be used. They matter only if mail is sent.
  private var complaints: [Finding] = []

  /// The words that are reported as left out unless mail is sent.
  private static let settings: Set<String> = ["notification_email", "notification_email_from", "no_email_faults"]

  mutating func read(_ statement: Statement) {
    switch statement.name {
    case "notification_email":
      for line in statement.body { if let found = address(in: line.words, line) { recipients.append(found) } }
    case "notification_email_from": sender = address(in: statement.arguments, statement)
    case "smtp_server": server = statement
    case "smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker": switches[statement.name] = BlockReader.isOn(statement)
    case "no_email_faults": skipsFaults = true
    default: break
    }
  }

  /// `ops@example.org`, or `"Operations <ops@example.org>"`. The hook takes these characters and no others.
  private mutating func address(in words: [String], _ line: Statement) -> String? {
    let text: String = words.joined(separator: " ")
    let bare: Substring = text.lastIndex(of: "<").map { text[$0...].dropFirst().prefix { $0 != ">" } } ?? text[...]
    let isPlain: Bool = bare.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._+=@%'-".contains($0)) }
    if isPlain, !bare.isEmpty, bare.first != "-" { return String(bare) }
    let advice: String = "write one address such as `ops@example.org` in each line"
    complaints.append(
      Finding(.warning, at: line.place, "\(quoted(text)) is no mail address, and is left out", advice: advice)
    )
    return nil
  }

  // MARK: Hooks

  /// The command for a change of an instance or a sync group; nil when keepalived sends no mail then.
  func command(for notifications: Notifications, isFault: Bool) -> [String]? {
    isWanted(notifications) && !(isFault && skipsFaults) ? command : nil
  }

  /// The same for a real server, about which keepalived sends mail unless it is told otherwise.
  func command(for server: VirtualServer.Member) -> [String]? {
    server.sendsMail ?? switches["smtp_alert_checker"] ?? switches["smtp_alert"] ?? true ? command : nil
  }

  private func isWanted(_ notifications: Notifications) -> Bool {
    notifications.sendsMail ?? switches["smtp_alert_vrrp"] ?? switches["smtp_alert"] ?? false
  }

  private var command: [String]? {
    guard server != nil, !recipients.isEmpty else { return nil }
    return [program] + (sender.map { ["--from", $0] } ?? []) + recipients.uniqued()
  }

  // MARK: The report

  /// The findings of a file that has been read, with what has become of its words about mail.
  func revised(findingsOf file: HostFile) -> [Finding] {
    let isAsked: Bool = (file.instances.map(\.notifications) + file.syncGroups.map(\.notifications)).contains(
      where: isWanted
    )
    let servers: FlattenSequence<[[VirtualServer.Member]]> = file.virtualServers.map(\.members).joined()
    guard let server, command != nil else {
      guard isAsked || servers.contains(where: { $0.sendsMail == true }) else { return file.findings }
      let text: String = "keepalived sends no mail without `notification_email` and `smtp_server`, so no hook does"
      return complaints
        + file.findings.map { (finding: Finding) in
          guard finding.kind == .translated, finding.word?.hasPrefix("smtp_alert") == true else { return finding }
          return Finding(.warning, at: finding.place, word: finding.word, text)
        }
    }
    guard isAsked || servers.contains(where: { command(for: $0) != nil }) else { return file.findings }
    return complaints
      + file.findings.map { (finding: Finding) in
        switch finding.word {
        case let word? where Self.settings.contains(word):
          Finding(.translated, at: finding.place, word: word, KnownWords.mail.text)
        case "smtp_server"?:
          Finding(
            .warning,
            at: finding.place,
            word: finding.word,
            "mail now goes through `/usr/sbin/sendmail`, and no longer straight to \(quoted(server.value ?? ""))",
            advice: "install a mail transfer agent such as Postfix or msmtp on each host, with that server as its relay"
          )
        case "smtp_helo_name"?, "smtp_connect_timeout"?, "no_checker_emails"?:
          Finding(.dropped, at: finding.place, word: finding.word, "`sendmail` delivers one mail for each change")
        default: finding
        }
      }
  }
}
