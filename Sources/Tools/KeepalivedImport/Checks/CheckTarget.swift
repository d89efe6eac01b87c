// keepalived has a file for each host, so a check may name that host's address. In Baton's shared file, all nodes would
// ask that one host, and a healthy standby would fail with it.

import Base

/// The meaning of the addresses in a `vrrp_script` for a group.
enum CheckTarget {
  /// The command can be shared as it is.
  case unremarkable
  /// The hosts ask different addresses. This command runs the check of the host that it is on.
  case perHost(command: [String])
  /// All hosts name one node or a VIP of the group, as `role` says.
  case shared(IPAddress, role: String)

  /// - Parameter hosts: The hosts of the group.
  init(ofScript name: String, hosts: [ImportedHost], virtualAddresses: [IPAddress]) {
    let scripts: [String] = Self.scripts(name, on: hosts)
    let named: [[IPAddress]] = scripts.map(Self.addresses)
    if Set(named).count > 1 {
      self = .perHost(command: Self.choice(among: scripts, on: hosts))
      return
    }
    let targets: [CheckTarget] = (named.first ?? []).compactMap { address in
      if virtualAddresses.contains(address) { return .shared(address, role: "the group's own VIP") }
      let owner: ImportedHost? = hosts.first { $0.addresses.contains(address) || $0.bind == address }
      return owner.map { .shared(address, role: "the address of \($0.name)") }
    }
    self = targets.first ?? .unremarkable
  }

  /// A host that does not define the script gets the first definition, with the two hosts' addresses exchanged.
  private static func scripts(_ name: String, on hosts: [ImportedHost]) -> [String] {
    let defined: [String?] = hosts.map { $0.file?.checksByName[name]?.first { $0.kind == .script }?.subject }
    guard let first = defined.firstIndex(where: { $0 != nil }), let model = defined[first] else { return [] }
    return zip(hosts, defined).map { host, script in
      var exchanged: [IPAddress: IPAddress] = [:]
      for (one, other) in zip(hosts[first].addresses, host.addresses) {
        (exchanged[one], exchanged[other]) = (other, one)
      }
      return script ?? replacingAddresses(in: model) { exchanged[$0] }
    }
  }

  /// A probe is not told its node's name, so the host is recognised by its address.
  private static func choice(among scripts: [String], on hosts: [ImportedHost]) -> [String] {
    let cases: [String] = zip(hosts, scripts).compactMap { host, script in
      guard let address = host.bind ?? host.addresses.first else { return nil }
      let family: String = address.family == .v4 ? "inet" : "inet6"
      return "*'\(family) \(address)'[/' ']*) exec \(Program.quotedForShell(ShellLine(script).command));;"
    }
    return ["/bin/sh", "-c", "case $(ip -o address) in \(cases.joined(separator: " ")) *) exit 1;; esac"]
  }

  private static func addresses(in text: String) -> [IPAddress] {
    var found: [IPAddress] = []
    _ = replacingAddresses(in: text) { address in
      if !address.isLoopback { found.append(address) }
      return nil
    }
    return found
  }

  /// Also finds addresses within URLs and options. Where `replacement` returns nil, the address stays as written.
  static func replacingAddresses(in text: String, by replacement: (IPAddress) -> IPAddress?) -> String {
    var result: String = text
    for alphabet: Set<Character> in [Set("0123456789."), Set("0123456789abcdefABCDEF:")] {
      var rest: Substring = result[...]
      result = ""
      while let first = rest.first {
        let run = String(rest.prefix { alphabet.contains($0) == alphabet.contains(first) })
        result += IPAddress(run).flatMap(replacement).map { "\($0)" } ?? run
        rest = rest.dropFirst(run.count)
      }
    }
    return result
  }
}
