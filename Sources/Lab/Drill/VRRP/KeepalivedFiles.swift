// The files of a pair that runs keepalived, drawn from a seed: combinations of the words that decide who hears whom.

import Testbed

/// The files of both hosts of a lab with two networks.
struct KeepalivedFiles {
  /// How advertisements are addressed.
  private enum Delivery {
    case multicast, otherGroup, ownGroup, unicast, unicastWithSource, unicastFromSecondAddress
  }

  /// The first host's priority, and the second one's.
  static let priorities: [Int] = [150, 100]

  private let isIPv6: Bool
  private let delivery: Delivery
  /// The network of the advertisements. The addresses are in the first one.
  private let path: Int
  private var globals: [String] = []
  private var words: [String] = []
  private var blocks: [String] = []
  private var advertised: [String] = []
  private var excluded: [String] = []
  /// Whether they have a word for which the import may refuse them.
  private(set) var mayBeRefused: Bool = false

  /// All addresses that move, with their prefix lengths.
  var addresses: [String] { advertised + excluded }

  init(seed: UInt64) {
    var dice = SeededGenerator(seed: seed)
    isIPv6 = dice.isOne(in: 3)
    let deliveries: [Delivery] = [
      .multicast, .multicast, .otherGroup, .ownGroup, .unicast, .unicastWithSource, .unicastFromSecondAddress,
    ]
    delivery = deliveries.randomElement(using: &dice) ?? .multicast
    path = dice.isOne(in: 3) ? 1 : 0
    mayBeRefused = isIPv6 && delivery == .unicast
    drawAddresses(&dice)
    drawPackets(&dice)
    drawCompany(&dice)
  }

  private var isUnicast: Bool { ![.multicast, .otherGroup, .ownGroup].contains(delivery) }

  private mutating func drawAddresses(_ dice: inout SeededGenerator) {
    let (v4, v6): ([String], [String]) = (
      (100...102).map { "10.77.0.\($0)/24" }, (100...102).map { "fd00:77::\($0)/64" }
    )
    let (own, other): ([String], [String]) = isIPv6 ? (v6, v4) : (v4, v6)
    advertised = Array(own.prefix(dice.isOne(in: 3) ? 2 : 1))
    if dice.isOne(in: 3) { excluded.append(own[2]) }
    if dice.isOne(in: 5) { excluded.append(other[0]) }
  }

  private mutating func drawPackets(_ dice: inout SeededGenerator) {
    let isVersion3: Bool = isIPv6 || dice.isOne(in: 2)
    if isVersion3, !isIPv6 {
      if dice.isOne(in: 2) { globals.append("vrrp_version 3") } else { words.append("version 3") }
    }
    // The shortest that each version allows here; keepalived rounds the odd ones.
    words.append("advert_int " + (isVersion3 ? dice.pick("0.3", "0.304") : dice.pick("1", "0.6")))
    if dice.isOne(in: isUnicast ? 12 : 3) {
      if dice.isOne(in: 2) { globals.append("vrrp_strict") } else { words.append("strict_mode") }
      mayBeRefused = mayBeRefused || isUnicast
    }
    if !dice.isOne(in: 3) {
      let type: String = dice.pick("auth_type PASS", "auth_type PASS", "auth_type PASS", "auth_type AH", "")
      words += ["authentication {", type, "auth_pass " + dice.pick("1111", "longer-than-eight"), "}"]
      mayBeRefused = mayBeRefused || type == "auth_type AH" && !isVersion3
    }
    if delivery == .otherGroup { globals += ["vrrp_mcast_group4 224.0.0.99", "vrrp_mcast_group6 ff02::99"] }
    if delivery == .ownGroup { words.append("mcast_dst_ip " + (isIPv6 ? "ff02::98" : "224.0.0.98")) }
    if isUnicast, dice.isOne(in: 3) { words.append("old_unicast_checksum" + dice.pick("", "", " never")) }
    if isUnicast, dice.isOne(in: 2) { words.append("check_unicast_src") }
    if dice.isOne(in: 15) {
      globals.append("v3_checksum_as_v2")
      mayBeRefused = mayBeRefused || isVersion3 && !isIPv6
    }
  }

  private mutating func drawCompany(_ dice: inout SeededGenerator) {
    if dice.isOne(in: 6) { globals.append("vrrp_skip_check_adv_addr") }
    if !isUnicast, path == 0, dice.isOne(in: 6) { words.append("use_vmac") }
    guard dice.isOne(in: 8) else { return }
    let hasSecond: Bool = dice.isOne(in: 2)
    blocks = ["vrrp_sync_group both {", "group {", "web", hasSecond ? "inner" : "", "}", "}"]
    guard hasSecond else { return }
    blocks += ["vrrp_instance inner {", "interface eth1", "virtual_router_id 52"]
    blocks += ["virtual_ipaddress {", "10.78.0.100/24", "}", "}"]
    mayBeRefused = true
  }

  // MARK: The hosts

  /// What a host needs besides the addresses that the lab gives it, as commands of `ip`.
  static func preparation(of host: Host) -> [String] {
    (0..<2).flatMap { (path: Int) -> [String] in
      let addresses: [String] = [
        "10.\(77 + path).0.\(host.number + 21)/24", "fd00:\(77 + path)::\(host.number + 1)/64",
        "fd00:\(77 + path)::\(host.number + 21)/64",
      ]
      return addresses.map { "address add \($0) dev \(Host.interface(path: path))" }
    }
  }

  /// A host's address as a node.
  func node(_ host: Host) -> String { host.addresses[path] }

  private func source(of host: Host) -> String {
    let number: Int = host.number + (delivery == .unicastFromSecondAddress ? 21 : 1)
    return isIPv6 ? "fd00:\(77 + path)::\(number)" : "10.\(77 + path).0.\(number)"
  }

  /// A host's keepalived.conf.
  func text(of host: Host, beside other: Host) -> String {
    let device: String = path == 0 ? "" : " dev eth0"
    var lines: [String] = ["global_defs {"] + globals + ["}"]
    lines += blocks
    lines += ["vrrp_instance web {", "interface " + Host.interface(path: path), "virtual_router_id 51"]
    lines += ["priority \(Self.priorities[host.number])"] + words
    if isUnicast, delivery != .unicast { lines.append("unicast_src_ip " + source(of: host)) }
    if isUnicast { lines += ["unicast_peer {", source(of: other), "}"] }
    for (word, list) in [("virtual_ipaddress_excluded", excluded), ("virtual_ipaddress", advertised)] {
      guard !list.isEmpty else { continue }
      lines.append(word + " {")
      lines += list.map { $0 + device }
      lines.append("}")
    }
    return lines.filter { !$0.isEmpty }.joined(separator: "\n") + "\n}\n"
  }
}

extension SeededGenerator {
  fileprivate mutating func isOne(in count: UInt64) -> Bool { next() % count == 0 }

  fileprivate mutating func pick(_ texts: String...) -> String { texts[Int(next() % UInt64(texts.count))] }
}
