// Baton's file as text. It says in a few words where each part comes from, because people go on from there.

import Base

extension ClusterFile {
  /// The file. The key is expected beside it, as `key`.
  var text: String {
    var lines = [
      "# Made from keepalived's files by `baton import keepalived`. The same file on every host.",
      "# Each host finds itself in `nodes` by its host name, the one that `hostname` prints.",
      "# `baton check` says what follows from this file.",
      "cluster: " + name,
      "key-file: key  # beside this file",
    ]
    let heartbeat: [String] = [("interval", interval), ("timeout", timeout)].compactMap { key, span in
      span.map { "\(key): \(DurationText.format($0))" }
    }
    if timeout != nil {
      lines.append("# A shorter stall moves nothing. Without `timeout`, Baton's own election fails over faster.")
    }
    if !heartbeat.isEmpty { lines.append("heartbeat: { \(heartbeat.joined(separator: ", ")) }  # was: advert_int") }
    if let startupDelay, startupDelay > .zero {
      lines.append("startup-delay: \(DurationText.format(startupDelay))")
    }
    if let carrierDelay, carrierDelay > .zero {
      lines.append("carrier-delay: \(DurationText.format(carrierDelay))")
    }
    if isRealtime { lines.append("realtime: true") }
    if let connectionSync { lines.append("connection-sync: " + Value.text(connectionSync).text) }
    if nodes.count > 2 {
      lines += [
        "# As with keepalived, the last host goes on. With `quorum`, a network partition never causes split brain.",
        "safety: available",
      ]
    }
    lines += ["", "nodes:"] + nodes.map(Self.line) + ["", "groups:"]
    return (lines + groups.flatMap(\.lines)).joined(separator: "\n") + "\n"
  }

  private static func line(_ node: Node) -> String {
    let addresses = node.addresses.map { Value.text("\($0)") }
    var settings = [Setting("address", addresses.first ?? .text("ADDRESS"))]
    if addresses.count > 1 { settings = [Setting("addresses", .list(addresses))] }
    if let bind = node.bind { settings.append(Setting("bind", .text("\(bind)"))) }
    if !node.interfaces.isEmpty {
      let names = node.interfaces.sorted { $0.key < $1.key }.map { Setting($0.key, .text($0.value)) }
      settings.append(Setting("interfaces", .mapping(names)))
    }
    return "  \(node.name): \(Value.mapping(settings).text)" + (node.source.map { "  # " + Remark.line($0) } ?? "")
  }
}

extension ClusterFile.Group {
  fileprivate var lines: [String] {
    var lines = ["  \(name):"] + remarks.map { "    # was: " + Remark.line($0) }
    if !addresses.isEmpty { lines += ["    interface: " + Value.text(interface).text, "    virtual-addresses:"] }
    lines += addresses.map { "      - " + $0.value.text }
    lines += vrrp.map { "    \($0.key): \($0.value.text)" }
    lines += Self.list("routes", routes) + Self.list("rules", rules)
    lines += virtualMAC.map { "    \($0.key): \($0.value.text)" }
    if priorities.contains(where: \.isGuessed) {
      lines.append("    # No file says all of them. Compare them with the other hosts.")
    }
    if raised > 0 {
      lines.append(
        "    # With the \(raised) that checks add in keepalived while they pass. Here they take it away while they fail."
      )
    }
    lines.append("    priority: " + Value.mapping(priorities.map { Setting($0.node, .number($0.value)) }).text)
    if !preempts { lines.append("    preempt: false  # was: \(reasonAgainstPreemption)") }
    if let preemptDelay { lines.append("    preempt-delay: \(DurationText.format(preemptDelay))") }
    if !announcement.isEmpty { lines.append("    announce: " + Value.mapping(announcement).text) }
    if !probes.isEmpty { lines.append("    probes:") }
    for probe in probes {
      if let remark = probe.remark { lines.append("      # " + Remark.line(remark)) }
      lines += ["      \(probe.name):"] + probe.settings.map { "        \($0.key): \($0.value.text)" }
    }
    if dropsWhenAllFail {
      lines.append(
        "    when-all-fail: drop  # as keepalived; with `keep`, the master stays if the probes fail everywhere"
      )
    }
    if isDirectReturn { lines.append("    direct-return: true  # these hosts are servers, too") }
    if !services.isEmpty { lines.append("    services:") }
    for service in services {
      lines += ["      # was: " + Remark.line(service.remark), "      \(service.name):"]
      lines += service.settings.flatMap { $0.lines(indentation: 8) }
    }
    if hooksWait {
      lines.append("    run-hooks: when-final  # a hiccup runs none; not for hooks that promote, mount or stop")
    }
    if !hooks.isEmpty { lines.append("    hooks:") }
    return lines
      + hooks.flatMap { hook in
        if case .mapping = hook.value { hook.lines(indentation: 6) } else { ["      \(hook.key): \(hook.value.text)"] }
      }
  }

  private static func list(_ key: String, _ items: [some CustomStringConvertible]) -> [String] {
    items.isEmpty ? [] : ["    \(key):"] + items.map { "      - " + Value.text("\($0)").text }
  }
}

extension ClusterFile.Address {
  fileprivate var value: Value {
    let text = "\(address)/\(prefixLength)" + (interface.map { " on " + $0 } ?? "")
    var settings: [Setting] = []
    if let label { settings.append(Setting("label", .text(label))) }
    if isPreferred { settings.append(Setting("preferred", .text("true"))) }
    if !hasPrefixRoute { settings.append(Setting("prefix-route", .text("false"))) }
    if !isTracked { settings.append(Setting("track", .text("false"))) }
    if !isAdvertised { settings.append(Setting("advertise", .text("false"))) }
    guard !settings.isEmpty else { return .text(text) }
    return .mapping([Setting("address", .text(text))] + settings)
  }
}

/// A comment stays on its line, whatever it quotes.
private enum Remark {
  static func line(_ text: String) -> String {
    String(String.UnicodeScalarView(text.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }))
  }
}
