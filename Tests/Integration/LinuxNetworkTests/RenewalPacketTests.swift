// Renewal of both leases by packets: what it keeps open, and what must not renew anything.

import Base
import CLinux
import Glibc
import System
import Testbed
import Testing

@testable import LinuxNetwork

extension KernelTests {
  @Suite struct RenewalPacketTests {
    let stage: GateStage
    let gate: LeaseGate
    let long: Duration = GateStage.long

    init() throws {
      stage = try GateStage()
      gate = try stage.pair.host.run { try LeaseGate(sendingPackets: true) }
    }

    /// Opens the gate, and makes the first renewal, which is a transaction.
    private func open(_ all: [VirtualAddress] = GateStage.virtualAddresses, elected: Bool = false) throws {
      var addresses = GuardedAddresses(all, elected: elected ? Set(all) : [])
      addresses.timeouts = RenewalTimeouts(longest: long, tick: LeaseGate.tick)
      try gate.install(addresses)
      try gate.begin(for: long)
      if elected { try gate.begin(.quorum, holding: [], for: long) }
      try gate.open(all, for: long)
      #expect(try renew(for: long) == .notSent)
      try gate.renew(for: long)
      if elected { try gate.renew(.quorum, for: long) }
    }

    private func renew(_ kind: LeaseKind = .node, for time: Duration) throws -> PacketRenewal {
      try gate.renewByPackets(kind, within: time)
    }

    private func isMissed(_ kind: LeaseKind = .node) throws -> Bool {
      if case .missed = try renew(kind, for: long) { return true }
      return false
    }

    @Test(arguments: LeaseKind.allCases) func packetsSetTheTimeWithoutATransaction(kind: LeaseKind) throws {
      try open(elected: true)
      let notices = try stage.pair.host.run { try Notices() }
      let shorter: Duration = long * 0.9
      #expect(try renew(kind, for: shorter) == .renewed)
      #expect(try #require(try gate.remainingTime(of: kind)) <= shorter)
      let other: LeaseKind = kind == .node ? .quorum : .node
      #expect(try #require(try gate.remainingTime(of: other)) > shorter, "the other one stays as it is")
      #expect(try renew(kind, for: long) == .renewed)
      #expect(try #require(try gate.remainingTime(of: kind)) > shorter)
      #expect(try renew(kind, for: long / 2) == .notSent, "no timeout fits")
      #expect(notices.count() == 0)
      for virtual in GateStage.virtualAddresses { #expect(try stage.resolves(virtual.address)) }
    }

    @Test func aLatePacketRevivesNothing() throws {
      try open()
      // Another process shortens the lease, so that this one still sends its packets.
      try stage.gate.renew(for: LeaseGate.tick * 2)
      try waitUntil("the lease has expired") { (try? gate.remainingTime()) == nil }
      #expect(try isMissed())
      #expect(try gate.remainingTime() == nil)
      #expect(throws: LeaseGateError.expired(.renew)) { try gate.renew(for: long) }
    }

    @Test func aPacketDoesNotUndoTheGuardian() throws {
      try open()
      try stage.gate.end()
      #expect(try isMissed())
      #expect(try gate.remainingTime() == nil)
    }

    @Test func aPacketNeedsBothTheTicketAndItsContent() throws {
      try open()
      let frame: [UInt8] = RenewalPacket(table: .arp, kind: .node, position: 0).frame
      var request: [UInt8] = frame
      request[21] = 1
      let first: UInt32 = try ticket()
      for mark in [0, first ^ 1] { try send(frame, mark: mark) }
      try send(request, mark: first)
      #expect(try renew(for: long) == .renewed, "nothing else was counted")

      // What is counted unexpectedly voids the ticket, as a packet that is missing does.
      try send(frame, mark: first)
      #expect(try isMissed())
      try send(frame, mark: first)
      #expect(try renew(for: long) == .renewed)
    }

    @Test func theHostsFirewallDoesNotMatter() throws {
      try open()
      var lines: [String] = ["add table inet wall", "add table arp wall"]
      for hook in ["prerouting", "input", "output", "postrouting"] {
        lines.append("add chain inet wall \(hook) { type filter hook \(hook) priority -300 ; policy drop ; }")
        lines.append("add rule inet wall \(hook) meta mark set 7")
      }
      lines.append("add chain arp wall input { type filter hook input priority 0 ; policy drop ; }")
      for line in lines { try stage.pair.host.command("nft " + line) }
      #expect(try renew(for: long) == .renewed)
      #expect(!gate.isUndisturbed())
    }

    @Test func withoutLoopbackATransactionStillRenews() throws {
      try open()
      try stage.pair.host.ip(["link set lo down"])
      #expect(try isMissed())
      try gate.renew(for: long)
      try stage.pair.host.ip(["link set lo up"])
      #expect(try renew(for: long) == .renewed)
    }

    @Test func ipv4NeedsNoIPv6() throws {
      try stage.pair.host.command("sysctl -w net.ipv6.conf.lo.disable_ipv6=1")
      try open([GateStage.v4])
      try stage.pair.host.command("nft flush set ip6 baton lease")
      #expect(try renew(for: long) == .renewed)
      try gate.renew(for: long)
      try open()
      #expect(try isMissed())
    }

    @Test func aSavedRulesetLoadsAgain() throws {
      try open(elected: true)
      try gate.renew(for: long * 0.9)
      #expect(try renew(for: long) == .notSent, "the element would expire later than its timeout")
      let listing: String = try stage.pair.host.command("nft -s list ruleset")
      #expect(listing.contains("meta protocol @lease update @lease { meta protocol timeout"))
      let file = try TemporaryFile(try stage.pair.host.command("nft list ruleset"))
      try stage.pair.host.command("nft flush ruleset")
      try stage.pair.host.command("nft -f \(file.path)")
      #expect(try stage.pair.host.command("nft -s list ruleset") == listing)
    }

    @Test func aFlushIsNoticed() throws {
      try open()
      try stage.pair.host.command("nft flush ruleset")
      #expect(throws: LeaseGateError.notInstalled(.renew)) { try renew(for: long) }
    }

    private func ticket() throws -> UInt32 {
      let key: [UInt8] = try #require(try gate.list(.ticket, in: .arp).first).key
      return key.withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) }
    }

    /// Sends a frame to `lo` as another program would.
    private func send(_ frame: [UInt8], mark: UInt32) throws {
      let sent: Int = try stage.pair.host.run { () throws -> Int in
        let socket = try OwnedDescriptor.socket(family: AF_PACKET, type: Int32(SOCK_RAW.rawValue), protocolNumber: 0)
        let number: Int32 = socket.number
        setSocketOption(number, level: SOL_SOCKET, SO_MARK, to: Int32(bitPattern: mark))
        var address = sockaddr_ll()
        (address.sll_family, address.sll_ifindex) = (UInt16(AF_PACKET), 1)
        let sent: Int = withUnsafeBytes(of: address) {
          sendto(
            number,
            frame,
            frame.count,
            0,
            $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
            socklen_t($0.count)
          )
        }
        _ = consume socket
        return sent
      }
      #expect(sent == frame.count)
    }
  }
}
