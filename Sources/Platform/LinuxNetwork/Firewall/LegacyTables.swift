// Reads the rules of iptables-legacy, which nf_tables does not list. The kernel returns each table as one block of
// entries (linux/netfilter_ipv4/ip_tables.h and its IPv6 twin), in which a jump is an offset.

import Base
import CLinux
import CNetlink
import Glibc
import System

enum LegacyTables {
  private static let builtIn: [String] = ["PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING"]
  /// `IPT_SO_GET_INFO` and `IPT_SO_GET_ENTRIES`
  private static let getInfo: Int32 = 64
  private static let getEntries: Int32 = 65

  /// Only the tables in use are read, because a request for another one would create it.
  static func chains() -> [PacketFilter.Chain] {
    [IPAddress.Family.v4, .v6].flatMap { (family: IPAddress.Family) -> [PacketFilter.Chain] in
      let path: String = "/proc/thread-self/net/\(family == .v4 ? "ip" : "ip6")_tables_names"
      let names = String(decoding: (try? FileContent(path: path, limit: 4096))?.bytes ?? [], as: UTF8.self)
      return names.split(separator: "\n").flatMap { chains(of: String($0), family) }
    }
  }

  private static func chains(of name: String, _ family: IPAddress.Family) -> [PacketFilter.Chain] {
    // `ipt_getinfo` has the name, a mask of the hooks, five starts of chains, five policies, a count and the size.
    guard let info = ask(getInfo, family, Array(name.utf8), length: 84), let hooks = info.read(UInt32.self, at: 32),
      let size = info.read(UInt32.self, at: 80),
      let block = ask(getEntries, family, Array(info.prefix(32)) + info.suffix(4), length: 40 + Int(size))
    else { return [] }
    let table = PacketFilter.Table(
      family: UInt8(family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6),
      name: name,
      isLegacy: true
    )
    let place = { (start: Int, offset: Int) -> Int? in
      builtIn.indices.first {
        (hooks >> UInt32($0)) & 1 != 0 && info.read(UInt32.self, at: start + $0 * 4) == UInt32(offset)
      }
    }
    var chains: [PacketFilter.Chain] = []
    var offset = 0
    while let rule = LegacyRule(block.dropFirst(40 + offset), at: offset, family) {
      defer { offset += rule.length }
      if let hook = place(36, offset) {
        chains.append(PacketFilter.Chain(key: .init(table: table, name: builtIn[hook]), hook: UInt32(hook)))
      }
      if let name = rule.chainName {
        // A jump names the offset of a chain's first rule, so the chain's own name stands for an empty one.
        chains.append(PacketFilter.Chain(key: .init(table: table, name: name), hook: nil))
        chains.append(
          PacketFilter.Chain(key: .init(table: table, name: "\(offset + rule.length)"), hook: nil, title: name)
        )
      } else if let last = chains.indices.last {
        if place(56, offset) != nil {
          chains[last].drops = rule.standardVerdict == .drop
        } else {
          chains[last].rules.append(rule)
        }
      }
    }
    return chains
  }

  /// Sends a request that is padded to the length of its answer.
  private static func ask(
    _ option: Int32,
    _ family: IPAddress.Family,
    _ request: [UInt8],
    length: Int
  ) -> ArraySlice<UInt8>? {
    let domain = family == .v4 ? AF_INET : AF_INET6
    guard let socket = try? OwnedDescriptor.socket(family: domain, type: Int32(SOCK_DGRAM.rawValue), isBlocking: true)
    else { return nil }
    var buffer: [UInt8] = request + [UInt8](repeating: 0, count: max(length - request.count, 0))
    var size = socklen_t(buffer.count)
    let level = Int32(family == .v4 ? IPPROTO_IP : IPPROTO_IPV6)
    return getsockopt(socket.number, level, option, &buffer, &size) == 0 ? buffer[...] : nil
  }
}

/// An `ipt_entry` or `ip6t_entry`: addresses, interfaces and protocol, followed by the matches and the target.
private struct LegacyRule: PacketFilterRule {
  let length: Int
  private let offset: Int
  private let family: IPAddress.Family
  private let header: [UInt8]
  private let matches: [IptablesExtension]
  private let target: IptablesExtension

  init?(_ bytes: ArraySlice<UInt8>, at offset: Int, _ family: IPAddress.Family) {
    let (lengthStart, headerLength) = family == .v4 ? (90, 112) : (142, 168)
    guard let length = bytes.read(UInt16.self, at: lengthStart).map({ Int($0) }), length <= bytes.count else {
      return nil
    }
    var extensions: [IptablesExtension] = []
    var rest: ArraySlice<UInt8> = bytes.prefix(length).dropFirst(headerLength)
    // Each begins with its size, 29 bytes of name and its revision.
    while let size = rest.read(UInt16.self, at: 0).map({ Int($0) }), size >= 32,
      let revision = rest.read(UInt8.self, at: 31)
    {
      let name: String = rest.dropFirst(2).prefix(29).text
      extensions.append(IptablesExtension(name: name, revision: revision, data: rest.prefix(size).dropFirst(32)))
      rest = rest.dropFirst(size)
    }
    guard let target = extensions.popLast() else { return nil }
    self.length = length
    self.offset = offset
    self.family = family
    header = Array(bytes.prefix(headerLength))
    matches = extensions
    self.target = target
  }

  /// The name of the user-defined chain that this entry opens; nil for a rule.
  var chainName: String? { target.name == "ERROR" ? target.data.text : nil }

  var isStateful: Bool { matches.contains(where: \.isStateful) }

  /// The verdict of a target without a name; nil for a rule that only counts.
  var standardVerdict: PacketFilter.Verdict? {
    guard let code = target.data.read(Int32.self, at: 0) else { return .change }
    let isGoto: Bool = family == .v4 ? header[82] & 2 != 0 : header[131] & 4 != 0
    switch code {
    case -NF_DROP - 1: return .drop
    case -NF_REPEAT - 1: return .leave
    case ..<0: return .accept
    default: return Int(code) == offset + length ? nil : .jump("\(code)", returns: !isGoto)
    }
  }

  func judge(_ packet: TrialPacket) -> (isMatch: Bool?, verdict: PacketFilter.Verdict?) {
    let all: [Bool?] = headerMatches(packet) + matches.map { $0.matches(packet) }
    return (all.allHold, target.name.isEmpty ? standardVerdict : target.verdict(on: packet))
  }

  var translatedPorts: [UInt16] { target.isDNAT ? matches.flatMap(\.destinationPorts) : [] }

  func destination(of packet: TrialPacket) -> Endpoint? { target.destination(of: packet) }

  private func headerMatches(_ packet: TrialPacket) -> [Bool?] {
    let (width, source, inversions): (Int, Int, UInt8) = family == .v4 ? (4, 12, header[83]) : (16, 8, header[132])
    let names: Int = width * 4
    let wanted: UInt16 = header[...].read(UInt16.self, at: names + 64) ?? 0
    // The bits are IPT_INV_…. The flags that remain ask for fragments with IPv4, and for the traffic class with IPv6.
    let tests: [(isMatch: Bool?, inversion: UInt8)] = [
      (compare(at: 0, maskAt: width * 2, width) { packet.networkHeader(at: source, count: $0) }, 0x08),
      (compare(at: width, maskAt: width * 3, width) { packet.networkHeader(at: source + width, count: $0) }, 0x10),
      (
        compare(at: names, maskAt: names + 32, 16) { _ in
          TrialPacket.name(of: packet.input, otherThan: packet.otherInputs)
        }, 0x01
      ),
      (compare(at: names + 16, maskAt: names + 48, 16) { _ in TrialPacket.name(of: packet.output) }, 0x02),
      (wanted == 0 || wanted == UInt16(packet.protocolNumber), 0x40),
      ((family == .v4 ? header[82] & 1 : header[131] & 2) == 0 ? true : nil, 0),
    ]
    return tests.map { test in test.isMatch.map { $0 != (inversions & test.inversion != 0) } }
  }

  /// Compares a masked field of the header with so many bytes of the packet as the mask covers.
  private func compare(at start: Int, maskAt maskStart: Int, _ width: Int, load: (Int) -> TrialPacket.Value?) -> Bool? {
    let mask: [UInt8] = Array(header[maskStart..<maskStart + width])
    guard let last = mask.lastIndex(where: { $0 != 0 }) else { return true }
    let operand: [UInt8] = (0...last).map { header[start + $0] & mask[$0] }
    guard let value = load(operand.count) else { return nil }
    if case .known(let bytes) = value { return zip(bytes, mask).map { $0 & $1 }.starts(with: operand) }
    return value.equals(operand)
  }
}
