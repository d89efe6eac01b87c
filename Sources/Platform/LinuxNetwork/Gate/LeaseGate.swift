// The first layer of the lease: the kernel answers for the VIPs only while the agent keeps renewing. If the agent dies,
// hangs or is late, the gate closes by itself, to the kernel's tick. (See LeaseGateTable.swift for the tables,
// LeaseGateChanges.swift for transactions, LeaseGateSetup.swift for installation, and RenewalSender.swift for renewal
// without a transaction.)
//
// There is one lease for all addresses, and a list of those that are held, that is, open while the lease lives. So to
// renew costs the same however many they are. And the lease is a chain: each renewal stands on the one before, and fails
// once that has run out; `begin` alone starts a new chain, with nothing held. Thus an agent that was stopped at any point
// can open nothing when it goes on, because whatever it is about to say belongs to a chain that has ended. (The chain has
// no name: two agents would share it, so each cluster has a gate of its own.)
//
// Where a majority of the nodes decides, what is held needs a quorum lease besides. It is a second chain of the same kind, so a node that
// no majority lets answer closes just those addresses, whatever its agent does.
//
// The kernel counts in whole milliseconds and whole ticks, both rounded down, from some moment during the call on: a
// lease of L ends between L − 2 ticks after the call began and L after it returned, so up to two ticks early, never late.

import Base
import CLinux
import CNetlink
import Glibc
import Synchronization
import System

/// Decides in the kernel, by tables of nf_tables, whether this host answers for its virtual addresses.
///
/// Every call but `renewByPackets` is one transaction, all or nothing (`end` is one for each table), carried out when it returns. None waits for
/// anything but the kernel's own work on it; a call that comes while another runs waits for that. The gate stays as it is,
/// and closes in time, when this value or its process goes away.
///
/// Times are at least one tick; less is refused (EINVAL), because kernels before 6.12 take it for ever.
package final class LeaseGate: Sendable {
  let changes: LeaseGateChanges
  let state: Mutex<State>
  /// Whether there is a socket for `renewByPackets`.
  package let sendsPackets: Bool
  /// The reason why it is missing although wanted.
  package let packetProblem: Errno?

  /// The socket, and what is known of the tables.
  struct State: ~Copyable, Sendable {
    var socket: NetfilterSocket
    var sender: RenewalSender?
    /// The last renewals of each lease: the next one differs in its time alone.
    var renewals: [LeaseKind: NetfilterBatch] = [:]
    /// What is guarded, as far as this value knows.
    var addresses = GuardedAddresses([])
    /// How many addresses the sets take.
    var room = GuardedAddresses.Counts()
    /// The addresses that are not yet in the sets as they should be, since they were too many for one transaction.
    var backlog: [VirtualAddress] = []
    /// The generation of nf_tables in which the gate was found to be in order, its own transactions since then
    /// included; nil when there is none.
    var generation: UInt32?
    /// Whether the last renewal has shown that this was still the generation.
    var isConfirmed = false
    /// The tables and rules as they were put up.
    var marks: Set<LeaseGateMark> = []
  }

  /// Opens nf_tables of the calling thread's network namespace, and changes nothing there.
  ///
  /// - Parameters:
  ///   - name: The name of the gate's tables, one each of the families `ip`, `ip6` and `arp`.
  ///   - sendingPackets: Whether `renewByPackets` will be used. Its socket takes the kernel milliseconds to close.
  /// - Throws: `LeaseGateError.unavailable`.
  package init(name: String = "baton", sendingPackets: Bool = false) throws(LeaseGateError) {
    changes = LeaseGateChanges(name: name)
    var sender: RenewalSender?
    var problem: Errno?
    do throws(Errno) {
      if sendingPackets { sender = try RenewalSender(LeaseGateChanges(name: name)) }
    } catch {
      problem = error
    }
    sendsPackets = sender != nil
    packetProblem = problem
    do throws(NetfilterRefusal) {
      var socket = try NetfilterSocket()
      // The kernel's answer shows that it knows nf_tables and that this process may use it.
      var question = NetfilterBatch.question(NFT_MSG_GETGEN, flags: NLM_F_ACK)
      _ = try socket.ask(&question) { _ in nil as Never? }
      state = Mutex(State(socket: socket, sender: sender))
    } catch {
      throw .unavailable(error.first.cause)
    }
  }

  /// The name of a cluster's gate: a host may take part in several clusters, each with a daemon of its own.
  package static func name(ofCluster cluster: String) -> String { prefix + cluster }

  /// The number by which the gate with this name knows its interfaces for virtual MAC addresses (IFLA_GROUP).
  /// It is even. The next one is for interfaces that are about to go.
  package static func interfaceGroup(of name: String) -> UInt32 { max(WireID(name: name).rawValue & 0x7fff_fffe, 2) }

  /// The name prefix of every cluster's gate.
  static let prefix = "baton-"

  /// The kernel's tick, to which it counts the time of the gate.
  package static var tick: Duration { .nanoseconds(kernel_tick_nanoseconds()) }
}

// MARK: - The lease

extension LeaseGate {
  /// Starts a lease of this time. Of the addresses that need it, only those in `holding` are open then.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func begin(_ kind: LeaseKind = .node, holding: [VirtualAddress] = [], for time: Duration)
    throws(LeaseGateError)
  {
    if kind == .node { state.withLock { $0.addresses.drain = GateDrain() } }
    var batch = changes.begin(kind, addresses, holding: holding, milliseconds: try Self.milliseconds(time, .begin))
    try commit(&batch, .begin, isCounted: true)
  }

  /// Lets a lease live for this time at most, without a transaction, if that can be done. After anything but
  /// `renewed` no packet can change the gate any more, and the caller goes on with `renew`.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func renewByPackets(_ kind: LeaseKind, within time: Duration) throws(LeaseGateError) -> PacketRenewal {
    do throws(NetfilterRefusal) {
      return try state.withLock { state throws(NetfilterRefusal) -> PacketRenewal in
        guard let sender = state.sender else { return .notSent }
        let outcome: PacketRenewal = sender.renew(kind, within: time, &state.socket)
        // The counters come with the generation, which saves the question.
        let known: UInt32? = state.generation
        state.isConfirmed = outcome == .renewed && known.map { UInt16(truncatingIfNeeded: $0) } == sender.generation
        guard sender.needsTicket else { return outcome }
        state.generation = nil
        try sender.replaceTicket(&state.socket)
        state.generation = known.map { $0 &+ 1 }
        return outcome
      }
    } catch {
      throw LeaseGateError(error, .renew)
    }
  }

  /// Lets a lease live for this time from now, longer or shorter than it would have.
  ///
  /// - Throws: `expired` when the lease does not live when the kernel comes to it, however long that takes;
  ///   `notInstalled`, `refused`.
  package func renew(_ kind: LeaseKind = .node, for time: Duration) throws(LeaseGateError) {
    let milliseconds = try Self.milliseconds(time, .renew)
    let refusal = state.withLock { state -> NetfilterRefusal? in
      // Taken out while it is used, so that its bytes have one owner and are not copied.
      var batch = state.renewals.removeValue(forKey: kind) ?? changes.renew(kind, milliseconds: milliseconds)
      defer { state.renewals[kind] = batch }
      batch.setTime(milliseconds)
      while true {
        // The kernel says whether others have changed anything, which saves the question.
        let known = state.generation
        batch.setGeneration(known ?? 0)
        do throws(NetfilterRefusal) {
          try state.socket.commit(&batch)
          (state.generation, state.isConfirmed) = (known.map { $0 &+ 1 }, known != nil)
          state.sender?.noteRenewal(of: kind, for: .milliseconds(milliseconds))
          return nil
        } catch {
          // Then once more, for any generation.
          (state.generation, state.isConfirmed) = (nil, false)
          guard known != nil, error.first.cause.code == ERESTART else { return error }
        }
      }
    }
    if let refusal { throw LeaseGateError(refusal, .renew) }
  }

  /// Opens the gate for addresses, also draining ones, and renews the lease for this time, in one step. They must be among those
  /// that it guards.
  ///
  /// - Parameter most: How many are opened now. The others are left to `catchUp`.
  /// - Throws: `expired` as for `renew`, and then nothing is opened; `notInstalled`, `refused`.
  package func open(_ addresses: [VirtualAddress], for time: Duration, most: Int = .max) throws(LeaseGateError) {
    let milliseconds = try Self.milliseconds(time, .open)
    var guarded: GuardedAddresses = self.addresses
    let drained: [VirtualAddress] = guarded.drain.end(addresses)
    let first: [VirtualAddress] = Array(addresses.prefix(most))
    var batch = changes.open(guarded, holding: first, drained: drained, milliseconds: milliseconds)
    try commit(&batch, .open, isCounted: true)
    if !drained.isEmpty { state.withLock { $0.addresses.drain = guarded.drain } }
    if addresses.count > most { state.withLock { $0.backlog += addresses[most...] } }
  }

  /// Leaves these addresses, which are held, open for TCP alone, in one step. The lease goes on as it is. They count as held, and drain
  /// until they are opened or closed or a new lease begins, also in a gate that is restored. Link-local ones are closed.
  ///
  /// Asks the calling thread's network namespace for the host's own IPv6 addresses.
  ///
  /// - Throws: `notInstalled`; `refused`, and the caller closes them.
  package func drain(_ addresses: [VirtualAddress]) throws(LeaseGateError) {
    var former: GuardedAddresses = self.addresses
    guard former.hasDrainRules else {
      throw .refused(.drain, Errno(code: EINVAL, detail: "no group of this host has `drain`"))
    }
    guard addresses.contains(where: former.contains) else { return }
    let next: GuardedAddresses = state.withLock { state in
      state.addresses.drain.begin(addresses, among: former.all, state.socket.interfaces)
      return state.addresses
    }
    if isBehind { try enter(addresses) { _ in false } }
    _ = former.drain.end(addresses)
    var batch = changes.close(former, holding: addresses, next: next)
    try commit(&batch, .drain, isCounted: true)
  }

  /// Closes the gate for these addresses at once, open or not. The lease goes on as it is.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func close(_ addresses: [VirtualAddress]) throws(LeaseGateError) {
    guard addresses.contains(where: self.addresses.contains) else { return }
    let drained: [VirtualAddress] = state.withLock { $0.addresses.drain.end(addresses) }
    // An address must be guarded before it can be closed.
    if isBehind { try enter(addresses) { _ in false } }
    var batch = changes.close(self.addresses, holding: addresses, drained: drained)
    try commit(&batch, .close, isCounted: true)
  }

  /// The same for all addresses, without the time that it takes to name thousands.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func closeAll() throws(LeaseGateError) {
    state.withLock { $0.addresses.drain = GateDrain() }
    var batch = changes.closeAll()
    // Where nothing was open, the kernel makes no generation.
    try commit(&batch, .close)
    try catchUp(most: .max) { _ in false }
  }

  /// Ends the lease, if there is one, and with that closes the gate for all addresses at once. Needs to know nothing but
  /// the gate's name, so any process may do it in another's place. Nothing to do where the gate is not installed.
  ///
  /// - Throws: `refused`, after it has tried for every table.
  package func end() throws(LeaseGateError) {
    var failure: LeaseGateError?
    // Each on its own: where one has been removed, the others must close all the same.
    for table in LeaseGateTable.allCases {
      var batch = changes.end(table)
      do throws(LeaseGateError) {
        try commit(&batch, .end)
      } catch {
        if case .refused = error { failure = error }
      }
    }
    if let failure { throw failure }
  }
}

// MARK: - Questions

extension LeaseGate {
  /// How long a lease still lives; nil when there is none.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func remainingTime(of kind: LeaseKind = .node) throws(LeaseGateError) -> Duration? {
    var shortest: Duration?
    for table in addresses.tablesInUse {
      guard let remaining = try list(LeaseGateSet(kind), in: table).first?.remaining else { return nil }
      shortest = min(shortest ?? remaining, remaining)
    }
    return shortest
  }

  /// The addresses that are open or draining while the lease lives.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func held() throws(LeaseGateError) -> Set<IPAddress> {
    var addresses: Set<IPAddress> = []
    for table in [LeaseGateTable.ip, .ip6] {
      // The address ends the key.
      let count = table == .ip ? 4 : 16
      for set in table.addressSets where set.isHeld {
        addresses.formUnion(try list(set, in: table).compactMap { IPAddress(bytes: $0.key.suffix(count)) })
      }
    }
    return addresses
  }
}

// MARK: - Transactions

extension LeaseGate {
  /// - Parameter isCounted: Whether it always makes a generation, and leaves in order what was. That saves a comparison, which costs
  ///   as much as all addresses.
  func commit(
    _ batch: inout NetfilterBatch,
    _ operation: LeaseGateError.Operation,
    isCounted: Bool = false
  ) throws(LeaseGateError) {
    do throws(NetfilterRefusal) {
      try state.withLock { state throws(NetfilterRefusal) in
        state.sender?.noteChange()
        try state.socket.commit(&batch)
        (state.generation, state.isConfirmed) = (isCounted ? state.generation.map { $0 &+ 1 } : nil, false)
      }
    } catch {
      throw LeaseGateError(error, operation)
    }
  }

  /// The elements of a set of this gate, or of another one.
  func list(
    _ set: LeaseGateSet,
    in table: LeaseGateTable,
    of gate: LeaseGateChanges? = nil
  ) throws(LeaseGateError) -> [LeaseGateElement] {
    try list((gate ?? changes).list(set, in: table)) { LeaseGateElement.all(in: $0) }.flatMap { $0 }
  }

  /// Reads a list of the kernel's.
  func list<Element: Sendable>(
    _ question: NetfilterBatch,
    _ read: (NetlinkMessage) -> Element?
  ) throws(LeaseGateError) -> [Element] {
    do throws(NetfilterRefusal) {
      return try state.withLock { state throws(NetfilterRefusal) in try state.socket.list(question, read) }
    } catch {
      throw LeaseGateError(error, .list)
    }
  }

  /// Effectively unlimited, without overflowing the kernel's arithmetic.
  private static let longest = Duration.seconds(1_000_000_000)

  /// Whole milliseconds as the kernel takes them.
  static func milliseconds(
    _ time: Duration,
    _ operation: LeaseGateError.Operation
  ) throws(LeaseGateError) -> UInt64 {
    let (seconds, rest) = min(time, longest).components
    let milliseconds = seconds * 1_000 + rest / 1_000_000_000_000_000
    guard .milliseconds(milliseconds) >= tick else {
      let detail = "\(milliseconds) ms is less than the kernel's tick, \(tick)"
      throw .refused(operation, Errno(code: EINVAL, detail: detail))
    }
    return UInt64(milliseconds)
  }
}
