// Holds the old master's connections while a takeover is provisional. A kernel answers a segment of an unknown connection with a reset
// that has no ACK flag (RFC 9293, section 3.10.7.1); refusals of closed ports and aborts have it. So one rule needs no list of connections:
//
//     table inet baton.CLUSTER {
//       set held4 { type ipv4_addr; flags timeout; elements = { 10.0.0.5 timeout 5s } }
//       chain leaving {
//         type filter hook postrouting priority 200; policy accept;
//         tcp flags & (rst | ack) == rst ip saddr @held4 drop
//       }
//     }
//
// The chain comes after source NAT, where a container's reset has the VIP as its source too. The table exists only while it holds
// something, and its elements expire should the agent die.
//
// A second table of the same make, `inet baton.CLUSTER/refusals`, does the opposite for VIPs that this host has released. It comes before
// the gate, which would drop the SYN while the VIP is still here, and so before a firewall and DNAT (Linux 5.11):
//
//         type filter hook prerouting priority -460; policy accept;
//         tcp flags & (syn | ack) == syn ip daddr @held4 reject with tcp reset
//
// A third, `inet baton.CLUSTER/invalid`, stands while conntrack's windows may be outdated. It applies to all addresses, and has its set only
// for the timeout:
//
//         type filter hook prerouting priority -199; policy accept;
//         meta l4proto tcp ct state invalid ip saddr & 0.0.0.0 @held4 drop

import Base
import CLinux
import CNetlink
import Glibc
import Synchronization
import System

/// Changes which resets this host sends for some addresses. Each change is one transaction.
package final class ResetFilter: Sendable {
  package enum Purpose: Sendable {
    /// Drops the resets with which this host would answer another host's connections.
    case holding
    /// Answers each SYN with a reset, though the address is not here.
    case refusing
    /// Drops the segments that conntrack finds invalid, before anybody can answer them with a reset.
    case shielding

    fileprivate var suffix: String {
      switch self {
      case .holding: ""
      case .refusing: "/refusals"
      case .shielding: "/invalid"
      }
    }

    fileprivate var chain: (name: String, hook: nf_inet_hooks, priority: Int32) {
      switch self {
      case .holding: ("leaving", NF_INET_POST_ROUTING, 200)
      case .refusing: ("arriving", NF_INET_PRE_ROUTING, LeaseGateChain.priority - 10)
      case .shielding: ("arriving", NF_INET_PRE_ROUTING, -199)
      }
    }
  }

  /// What a filter that shields is to hold.
  package static let everyAddress: [IPAddress] = [IPAddress(v4: 0), IPAddress(v6: 0)]

  private let purpose: Purpose
  private let table: NetfilterTable
  private let state: Mutex<State>

  private struct State: ~Copyable, Sendable {
    var socket: NetfilterSocket
    var deadlines: [IPAddress: Instant] = [:]
  }

  private static let families: [IPAddress.Family] = [.v4, .v6]

  /// Opens nf_tables of the calling thread's network namespace, and changes nothing there.
  package init(cluster: String, _ purpose: Purpose) throws(SystemError) {
    self.purpose = purpose
    table = NetfilterTable(name: "baton.\(cluster)\(purpose.suffix)", family: UInt8(NFPROTO_INET))
    do throws(NetfilterRefusal) {
      state = Mutex(State(socket: try NetfilterSocket()))
    } catch {
      throw SystemError("open nf_tables", cause: error.first.cause)
    }
  }

  /// Applies to these addresses for this long from now.
  package func hold(_ addresses: [IPAddress], for time: Duration) throws(SystemError) {
    try change(addresses, until: BootClock.now + time)
  }

  /// Ends that. With the last address the table goes, also one that an earlier agent has left.
  package func release(_ addresses: [IPAddress]) throws(SystemError) { try change(addresses, until: nil) }

  private func change(_ addresses: [IPAddress], until deadline: Instant?) throws(SystemError) {
    do throws(NetfilterRefusal) {
      try state.withLock { state throws(NetfilterRefusal) in
        let stands: Bool = !state.deadlines.isEmpty
        for address in addresses { state.deadlines[address] = deadline }
        if stands, !state.deadlines.isEmpty {
          var batch: NetfilterBatch = .transaction { amend(Set(addresses), until: deadline, &$0) }
          // It fails where a firewall reload has removed the table.
          if (try? state.socket.commit(&batch)) != nil { return }
        }
        let deadlines: [IPAddress: Instant] = state.deadlines
        var batch: NetfilterBatch = .transaction { replace(deadlines, &$0) }
        try state.socket.commit(&batch)
      }
    } catch {
      throw SystemError("change the table \(table.name) of nf_tables", cause: error.first.cause)
    }
  }

  private func amend(_ addresses: Set<IPAddress>, until deadline: Instant?, _ batch: inout NetfilterBatch) {
    // Deleting an expired element would fail, and adding a live one would keep its timeout.
    add(addresses, until: BootClock.now + .seconds(1), &batch)
    for family in Self.families {
      table.delete(Self.keys(of: addresses, family), from: Self.set(of: family), &batch)
    }
    if let deadline { add(addresses, until: deadline, &batch) }
  }

  private func replace(_ deadlines: [IPAddress: Instant], _ batch: inout NetfilterBatch) {
    table.delete(&batch)
    guard !deadlines.isEmpty else { return }
    table.create(&batch)
    let (chain, hook, priority): (String, nf_inet_hooks, Int32) = purpose.chain
    table.create(chain: chain, hook: UInt32(hook.rawValue), priority: priority, &batch)
    for (number, family) in Self.families.enumerated() {
      table.create(
        set: Self.set(of: family),
        key: LeaseGateSet.guarded.key(in: family == .v4 ? .ip : .ip6),
        flags: NFT_SET_TIMEOUT.rawValue,
        size: nil,
        number: UInt32(number + 1),
        &batch
      )
      table.append([rule(for: family)], to: chain, &batch)
    }
    for (deadline, entries) in Dictionary(grouping: deadlines, by: \.value) {
      add(Set(entries.map(\.key)), until: deadline, &batch)
    }
  }

  private func add(_ addresses: Set<IPAddress>, until deadline: Instant, _ batch: inout NetfilterBatch) {
    let milliseconds: UInt64 = (deadline - BootClock.now).elementTimeout
    for family in Self.families {
      table.add(Self.keys(of: addresses, family), to: Self.set(of: family), milliseconds: milliseconds, &batch)
    }
  }

  private static func set(of family: IPAddress.Family) -> String { family == .v4 ? "held4" : "held6" }

  private static func keys(of addresses: Set<IPAddress>, _ family: IPAddress.Family) -> [[UInt8]] {
    addresses.filter { $0.family == family }.map(\.bytes)
  }

  private func rule(for family: IPAddress.Family) -> [NetfilterExpression] {
    let (syn, rst, ack): (UInt8, UInt8, UInt8) = (0x02, 0x04, 0x10)
    let flag: UInt8 = purpose == .holding ? rst : syn
    // The destination follows the source.
    let (source, width): (UInt32, UInt32) = family == .v4 ? (12, 4) : (8, 16)
    var rule: [NetfilterExpression] = .isTCP
    if purpose == .shielding {
      rule += [.conntrackState, .mask(bytes(of: UInt32(1))), .compare(NFT_CMP_NEQ, bytes(of: UInt32(0)))]
    } else {
      rule += [.transport(13, count: 1), .mask([flag | ack]), .compare(NFT_CMP_EQ, [flag])]
    }
    rule += .meta(NFT_META_NFPROTO, NFT_CMP_EQ, UInt8(family == .v4 ? NFPROTO_IPV4 : NFPROTO_IPV6))
    rule.append(.network(purpose == .refusing ? source + width : source, count: width))
    if purpose == .shielding { rule.append(.mask([UInt8](repeating: 0, count: Int(width)))) }
    rule.append(.lookup(Self.set(of: family), isMember: true))
    return rule + [.counter, purpose == .refusing ? .reset : .drop]
  }
}
