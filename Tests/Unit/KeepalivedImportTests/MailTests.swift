// `smtp_alert` becomes hooks that send mail, wherever keepalived would have sent one.

import Testing

private let hook: String = "/usr/lib/baton/mail-hook"

private func globals(_ more: String = "", to recipients: String = "root") -> String {
  "global_defs {§notification_email {§\(recipients)§}§smtp_server 192.0.2.25§\(more)§}"
}

private func mailing(_ pair: ImportedPair) -> [String] {
  pair.lines.filter { $0.contains(hook) }.map { String($0.prefix { $0 != ":" }) }
}

@Test(arguments: [
  ("smtp_alert", "", ["master", "backup", "fault"]),
  ("", "smtp_alert", ["master", "backup", "fault"]),
  ("", "smtp_alert off§smtp_alert_vrrp on§no_email_faults", ["master", "backup"]),
  ("smtp_alert false", "smtp_alert", []),
  ("", "smtp_alert_checker", []),
  ("", "", []),
])
func `mail is sent where keepalived sends it`(instance: String, global: String, hooks: [String]) throws {
  let pair = try ImportedPair(instance, outside: [globals(global)])
  #expect(mailing(pair) == hooks)
  #expect(pair.says("goes through `/usr/sbin/sendmail`") == !hooks.isEmpty)
}

@Test func `mail follows the notify script, and only addresses reach the hook`() throws {
  let recipients: String = "\"Operations <ops@example.org>\"§-oQ/tmp§a;reboot§root@example.org"
  let pair = try ImportedPair(
    "smtp_alert§notify_master /usr/local/bin/up",
    outside: [globals("notification_email_from lb@example.org", to: recipients)]
  )
  #expect(pair.mentions("/usr/local/bin/up; \(hook) --from lb@example.org ops@example.org root@example.org"))
  #expect(pair.says("`-oQ/tmp` is no mail address") && !pair.mentions("reboot"))
}

@Test func `what keeps mail from arriving is reported`() throws {
  let unaddressed = try ImportedPair("smtp_alert")
  #expect(mailing(unaddressed) == [] && unaddressed.says("no mail without `notification_email`"))
  #expect(try ImportedPair("smtp_alert", outside: [globals(), globals(to: "ops")]).says("not the same on all hosts"))
  #expect(!(try ImportedPair("smtp_alert", outside: [globals("script_user ann")]).mentions("user:")))
}

@Test(arguments: [("", "", true), ("smtp_alert off", "", false), ("", "smtp_alert_checker off", false)])
func `a real server is mailed about unless that is switched off`(server: String, global: String, isSent: Bool) throws {
  let service: String =
    "virtual_server 192.0.2.10 80 {§protocol TCP§real_server 10.0.0.1 80 {§\(server)§TCP_CHECK {§}§}§}"
  let pair = try ImportedPair(outside: [globals(global) + "§" + service])
  #expect(mailing(pair).count == (isSent ? 2 : 0))
  #expect(pair.mentions("server-down") == isSent)
}
