// How to let packets through, in the terms of the tool that owns the chain, since that tool would wipe foreign rules.

import Base
import LinuxNetwork

extension PacketFilter.Obstacle {
  private var isOfFirewalld: Bool { table.hasSuffix(" firewalld") || siblings.contains("INPUT_ZONES") }
  private var isOfUFW: Bool { !siblings.isDisjoint(with: ["ufw-user-input", "ufw6-user-input"]) }

  /// The iptables command for its table; nil for a table that iptables does not manage.
  private var iptables: String? {
    let words: [Substring] = table.split(separator: " ")
    guard words.count == 2, words[0] != "inet", ["filter", "raw", "mangle", "security"].contains(words[1]),
      chain == chain.uppercased()
    else { return nil }
    return "\(words[0])tables\(isLegacy ? "-legacy" : "")\(words[1] == "filter" ? "" : " -t \(words[1])")"
  }

  private static let persist: String = "and add the rule to the firewall's persistent configuration"

  /// `chain "input" of table "inet filter"`
  var place: String { "chain \(quoted(chain)) of table \(quoted(table))\(isLegacy ? " (iptables-legacy)" : "")" }

  /// How to open a port.
  func opening(_ port: UInt16, _ transport: ServiceTraffic.Transport) -> String {
    let name: String = transport.rawValue
    if isOfFirewalld {
      // A reload would discard the rules that are not permanent.
      let option: String = "--add-port=\(port)/\(name)"
      return "run `firewall-cmd \(option)` and `firewall-cmd --permanent \(option)`"
    }
    if isOfUFW { return "run `ufw allow \(chain == "OUTPUT" ? "out " : "")\(port)/\(name)`" }
    let command: String =
      iptables.map { "\($0) -I \(chain) -p \(name) --dport \(port) -j ACCEPT" }
      ?? "nft insert rule \(table) \(chain) \(name) dport \(port) accept"
    return "run `\(command)`, \(Self.persist)"
  }

  /// How to forward the replies of a real server.
  func forwarding(from server: IPAddress, port: UInt16, _ transport: ServiceTraffic.Transport) -> String {
    let name: String = transport.rawValue
    // firewalld drops untracked replies before any rule that a user can add.
    if isOfFirewalld { return "set `net.ipv4.vs.conntrack=1` in /etc/sysctl.d, so that they count as established" }
    if isOfUFW { return "run `ufw route allow proto \(name) from \(server) port \(port)` for each server" }
    let target: String = chain == "FORWARD" && siblings.contains("DOCKER-USER") ? "DOCKER-USER" : chain
    let command: String =
      iptables.map { "\($0) -I \(target) -p \(name) -s \(server) --sport \(port) -j ACCEPT" }
      ?? "nft insert rule \(table) \(chain) \(server.family == .v4 ? "ip" : "ip6") saddr \(server) \(name) sport \(port) accept"
    return "run `\(command)` for each server, \(Self.persist)"
  }
}
