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

  /// A reload would discard the rules that are not permanent.
  private static func firewalld(_ option: String) -> String {
    "run `firewall-cmd \(option)` and `firewall-cmd --permanent \(option)`"
  }

  /// How to let heartbeats through. They are authenticated and no rule may limit them, so theirs comes first.
  func opening(heartbeatPort port: UInt16) -> String {
    if isOfFirewalld { return Self.firewalld("--add-port=\(port)/udp") }
    if isOfUFW { return "run `ufw allow \(chain == "OUTPUT" ? "out " : "")\(port)/udp`" }
    let command: String =
      iptables.map { "\($0) -I \(chain) -p udp --dport \(port) -j ACCEPT" }
      ?? "nft insert rule \(table) \(chain) udp dport \(port) accept"
    return "run `\(command)`, \(Self.persist)"
  }

  /// How to open a port of one VIP, without admitting the clients that a rule denies.
  func opening(_ port: ClientPort, at vip: IPAddress) -> String {
    let (name, number): (String, UInt16) = (port.transport.rawValue, port.number)
    if isOfFirewalld {
      let match: String = "family=\(vip.family == .v4 ? "ipv4" : "ipv6") destination address=\(vip)"
      return Self.firewalld("--add-rich-rule='rule \(match) port port=\(number) protocol=\(name) accept'")
    }
    if isOfUFW {
      return "run `ufw allow proto \(name) to \(vip) port \(number)`"
        + (gap.index == nil ? "" : ", and delete any rule that denies the port to everyone")
    }
    return accepting(
      iptables: "-d \(vip) -p \(name) --dport \(number)",
      nft: "\(vip.family == .v4 ? "ip" : "ip6") daddr \(vip) \(name) dport \(number)"
    )
  }

  /// How to forward the clients of a published port. The rule names the connection's original destination, so it covers
  /// the replies, and outlasts the container's address.
  func forwarding(_ found: UnforwardedPort) -> String {
    let (name, number, vip): (String, UInt16, IPAddress) = (found.port.transport.rawValue, found.port.number, found.vip)
    if isOfFirewalld { return "allow forwarding to \(found.container) in a policy of firewalld" }
    if isOfUFW, gap.chain != "DOCKER-USER" {
      return "run `ufw route allow proto \(name) to any port \(found.container.port)`"
    }
    return accepting(
      iptables: "-p \(name) -m conntrack --ctorigdst \(vip) --ctorigdstport \(number)",
      nft: "meta l4proto \(name) ct original \(vip.family == .v4 ? "ip" : "ip6") daddr \(vip) "
        + "ct original proto-dst \(number)"
    )
  }

  /// How to put an accepting rule into the gap, given its matches in both syntaxes.
  private func accepting(iptables options: String, nft matches: String) -> String {
    let command: String
    if let iptables {
      let position: String = gap.index.map { "-I \(gap.chain) \($0 + 1)" } ?? "-A \(gap.chain)"
      command = "\(iptables) \(position) \(options) -j ACCEPT"
    } else {
      let position: String =
        gap.index.map { "insert rule \(table) \(gap.chain) index \($0)" } ?? "add rule \(table) \(gap.chain)"
      command = "nft \(position) \(matches) accept"
    }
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
