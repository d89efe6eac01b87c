// The gate is the first layer of fencing: the kernel answers for the VIPs only while the agent keeps renewing its
// lease. If the agent dies, hangs or is late, the gate closes by itself, accurate to a kernel tick. (See
// LeaseGateTable.swift for the tables, LeaseGateChanges.swift for transactions, LeaseGateSetup.swift for installation,
// and RenewalSender.swift for renewal without a transaction.)
//
// One lease covers all addresses, and a set lists the held addresses, which are open while the lease is valid. So a
// renewal costs the same for any number of addresses. A renewal fails once the lease has expired, and only `begin`
// starts a new lease, with no address held. Thus an agent that was stopped at any point can open nothing when it
// resumes, because its pending request depends on a lease that has ended. (The lease does not name its owner. Two
// agents would share it, so each cluster has its own gate.)
//
// Addresses of groups that need a majority also need the quorum lease, a second lease that works in the same way. So a
// node without a majority closes exactly those addresses, whatever its agent does.
//
// The kernel rounds a timeout down to whole milliseconds and whole ticks, and starts it at some moment during the call.
// So a lease of length L ends between L − 2 ticks after the call began and L after it returned: up to two ticks early,
// and late only if the tick itself is, as when a hypervisor holds up the CPU that counts the ticks.

import Base
import CLinux
import CNetlink
import Glibc
import Synchronization
import System

/// Manages the nf_tables tables that decide whether this host answers for its VIPs.
///
/// Every change except `renewByPackets` is one atomic transaction (`end` uses one per table), and is complete when the
/// call returns. A call waits only for the kernel and for a concurrent call. If this object or its process goes away,
/// the gate stays installed and closes when the lease expires.
///
/// A timeout below one tick is refused with EINVAL, because kernels before 6.12 treat it as infinite.
package final class LeaseGate: Sendable {
  let changes: LeaseGateChanges
  let state: Mutex<State>
  /// Whether there is a socket for `renewByPackets`.
  package let sendsPackets: Bool
  /// The error from opening the packet socket for renewals; nil if it opened or was not requested.
  package let packetProblem: Errno?

  /// The netlink socket, and the cached state of the gate's tables.
  struct State: ~Copyable, Sendable {
    var socket: NetfilterSocket
    var sender: RenewalSender?
    /// The last renewal transaction of each lease, cached because the next differs only in its timeout.
    var renewals: [LeaseKind: NetfilterBatch] = [:]
    /// The addresses that this object last configured the gate to guard.
    var addresses = GuardedAddresses([])
    /// The capacity of the installed nftables sets.
    var room = GuardedAddresses.Counts()
    /// The addresses that still have to be added to the nftables sets, because they were too many for one transaction.
    var backlog: [VirtualAddress] = []
    /// The ruleset generation at which the gate was last verified, advanced by the gate's own transactions since; nil
    /// if the gate needs to be verified again.
    var generation: UInt32?
    /// Whether the last renewal confirmed that `generation` is still the kernel's ruleset generation.
    var isConfirmed = false
    /// The kernel's handles of the tables and rules as they were installed, used to detect their replacement.
    var marks: Set<LeaseGateMark> = []
  }

  /// Connects to nf_tables in the calling thread's network namespace, without changing the ruleset.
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
      // A successful query proves that the kernel has nf_tables and that this process may use it.
      var question = NetfilterBatch.question(NFT_MSG_GETGEN, flags: NLM_F_ACK)
      _ = try socket.ask(&question) { _ in nil as Never? }
      state = Mutex(State(socket: socket, sender: sender))
    } catch {
      throw .unavailable(error.first.cause)
    }
  }

  /// The name of a cluster's gate: a host may take part in several clusters, each with a daemon of its own.
  package static func name(ofCluster cluster: String) -> String { prefix + cluster }

  /// Returns the interface group number (IFLA_GROUP) by which the named gate recognises its virtual-MAC interfaces. The
  /// number is even, and the next one marks interfaces that are about to be removed.
  package static func interfaceGroup(of name: String) -> UInt32 { max(WireID(name: name).rawValue & 0x7fff_fffe, 2) }

  /// The name prefix of every cluster's gate.
  static let prefix = "baton-"

  /// The kernel's timer tick (jiffy), which is the resolution of the gate's timeouts.
  package static var tick: Duration { .nanoseconds(kernel_tick_nanoseconds()) }
}

// MARK: - The lease

extension LeaseGate {
  /// Starts a lease that lasts `time`. Of the addresses that need this lease, only those in `holding` are then open.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func begin(_ kind: LeaseKind = .node, holding: [VirtualAddress] = [], for time: Duration)
    throws(LeaseGateError)
  {
    if kind == .node { state.withLock { $0.addresses.drain = GateDrain() } }
    var batch = changes.begin(kind, addresses, holding: holding, milliseconds: try Self.milliseconds(time, .begin))
    try commit(&batch, .begin, isCounted: true)
  }

  /// Tries to renew a lease for at most `time` by sending packets instead of a transaction. On any result but
  /// `renewed`, the packets already sent can no longer change the gate, and the caller must fall back to `renew`.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func renewByPackets(_ kind: LeaseKind, within time: Duration) throws(LeaseGateError) -> PacketRenewal {
    do throws(NetfilterRefusal) {
      return try state.withLock { state throws(NetfilterRefusal) -> PacketRenewal in
        guard let sender = state.sender else { return .notSent }
        let outcome: PacketRenewal = sender.renew(kind, within: time, &state.socket)
        // The reply with the counters includes the ruleset generation, which saves a separate query for it.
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

  /// Sets a lease to expire `time` from now, which may lengthen or shorten it.
  ///
  /// - Throws: `expired` if the lease has ended by the time the kernel processes the request; `notInstalled`,
  ///   `refused`.
  package func renew(_ kind: LeaseKind = .node, for time: Duration) throws(LeaseGateError) {
    let milliseconds = try Self.milliseconds(time, .renew)
    let refusal = state.withLock { state -> NetfilterRefusal? in
      // The batch is removed from the cache while in use, so that its bytes are uniquely referenced and not copied.
      var batch = state.renewals.removeValue(forKey: kind) ?? changes.renew(kind, milliseconds: milliseconds)
      defer { state.renewals[kind] = batch }
      batch.setTime(milliseconds)
      while true {
        // With the expected generation in the batch, the kernel reports other programs' changes without a separate
        // query.
        let known = state.generation
        batch.setGeneration(known ?? 0)
        do throws(NetfilterRefusal) {
          try state.socket.commit(&batch)
          (state.generation, state.isConfirmed) = (known.map { $0 &+ 1 }, known != nil)
          state.sender?.noteRenewal(of: kind, for: .milliseconds(milliseconds))
          return nil
        } catch {
          // ERESTART means that another program changed the ruleset, so the renewal is retried without an expected
          // generation.
          (state.generation, state.isConfirmed) = (nil, false)
          guard known != nil, error.first.cause.code == ERESTART else { return error }
        }
      }
    }
    if let refusal { throw LeaseGateError(refusal, .renew) }
  }

  /// Opens the gate for the addresses, ending any drain, and renews the lease for `time`, in one transaction. The
  /// addresses must be among those that the gate guards.
  ///
  /// - Parameter most: The maximum number of addresses to open at once. The rest are left to `catchUp`.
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

  /// Restricts held addresses to TCP traffic in one transaction, without changing the lease. They still count as held,
  /// and drain until they are opened or closed or a new lease begins, even if the gate is restored. Link-local
  /// addresses are closed instead.
  ///
  /// Looks up the host's own IPv6 addresses in the calling thread's network namespace.
  ///
  /// - Throws: `notInstalled`; `refused`, after which the caller must close the addresses.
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

  /// Closes the gate for these addresses at once, whether or not they are open. The lease is unchanged.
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

  /// Closes the gate for all addresses by flushing the held sets, which is faster than listing thousands.
  ///
  /// - Throws: `notInstalled`, `refused`.
  package func closeAll() throws(LeaseGateError) {
    state.withLock { $0.addresses.drain = GateDrain() }
    var batch = changes.closeAll()
    // The commit is not counted, because the kernel does not advance the ruleset generation if the sets were already
    // empty.
    try commit(&batch, .close)
    try catchUp(most: .max) { _ in false }
  }

  /// Ends the lease, which closes the gate for all addresses at once. Only the gate's name is needed, so any process
  /// can do this on the agent's behalf. Does nothing if the gate is not installed.
  ///
  /// - Throws: `refused`, after it has tried for every table.
  package func end() throws(LeaseGateError) {
    var failure: LeaseGateError?
    // Each table gets its own transaction, so that the others still close if one has been removed.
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

// MARK: - Queries

extension LeaseGate {
  /// Returns the time left of a lease in the kernel; nil if the lease has expired or was never begun.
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
      // The address is the last part of the key, since link-local keys begin with the interface name.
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
  /// - Parameter isCounted: Whether the transaction always advances the ruleset generation and keeps a verified gate
  ///   intact. The cached generation then stays valid, which saves comparing all addresses with the kernel's.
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

  /// Returns the elements of an nftables set of this gate, or of `gate` if one is given.
  func list(
    _ set: LeaseGateSet,
    in table: LeaseGateTable,
    of gate: LeaseGateChanges? = nil
  ) throws(LeaseGateError) -> [LeaseGateElement] {
    try list((gate ?? changes).list(set, in: table)) { LeaseGateElement.all(in: $0) }.flatMap { $0 }
  }

  /// Sends a netlink dump request, and parses each message of the reply with `read`.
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

  /// The cap on a timeout, which is effectively unlimited but does not overflow the kernel's arithmetic.
  private static let longest = Duration.seconds(1_000_000_000)

  /// Converts a timeout to whole milliseconds for the kernel. Throws if it is shorter than one tick.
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
