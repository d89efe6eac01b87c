// Forwarding to an old master that drains, with a table for each group.
//
// Forwarding that nobody looks after would break connections, so it ends by itself. From Linux 5.12 on a table belongs to the
// socket that made it: it goes when the agent dies, and `nft flush ruleset` spares it. With any kernel, and in a saved copy of the
// ruleset, it stops when the plan's lifetime is over.

import Base
import CLinux
import CNetlink
import Connections
import Glibc
import Synchronization
import System

/// The forwarding tables of one cluster. Each change is one transaction, and blocks while the kernel works.
package final class DrainForwarding: Sendable {
  /// The most connections of each family that a table notes as this host's.
  package static let capacity: Int = 500_000

  private let prefix: String
  private let capacity: Int
  private let state: Mutex<State>

  private struct State: ~Copyable, Sendable {
    var socket: NetfilterSocket
    /// Whether the kernel is taken to know owned tables.
    var isOwning: Bool
    var installed: [String: Installed] = [:]
  }

  private struct Installed: Sendable {
    /// The interfaces that have chains.
    let hooked: Set<Int32>
    let marks: Set<LeaseGateMark>
  }

  /// Opens nf_tables of the calling thread's network namespace, and changes nothing there.
  package convenience init(cluster: String) throws(DrainForwardingError) {
    try self.init(cluster: cluster, capacity: Self.capacity, isOwning: true)
  }

  init(cluster: String, capacity: Int, isOwning: Bool) throws(DrainForwardingError) {
    // Not the prefix of gates.
    (prefix, self.capacity) = ("baton.\(cluster)/", capacity)
    do throws(NetfilterRefusal) {
      state = Mutex(State(socket: try NetfilterSocket(), isOwning: isOwning))
    } catch {
      throw DrainForwardingError(operation: "open nf_tables", cause: error.first.cause)
    }
  }

  /// Finds out whether the kernel would forward, which loads its modules, and changes nothing.
  package func rehearse() throws(DrainForwardingError) {
    let other: HardwareAddress = HardwareAddress(virtualRouter: 1, .v4)
    let link: ForwardingPlan.Link = ForwardingPlan.Link(
      interface: "lo",
      addresses: [],
      hops: [other],
      virtualMACs: [other]
    )
    let changes: ForwardingChanges = ForwardingChanges(
      table: table(of: ""),
      plan: ForwardingPlan(group: "", links: [link], lifetime: .seconds(1)),
      links: [
        ForwardingLink(plan: link, index: Int32(LeaseGateChain.loopbackIndex), name: "lo", hardwareAddress: .zero)
      ]
    )
    var batch: NetfilterBatch = changes.install(keeping: [:], capacity: 1, isOwned: false)
    batch.omitCommit()
    do throws(NetfilterRefusal) {
      try state.withLock { state throws(NetfilterRefusal) in try state.socket.commit(&batch) }
    } catch {
      throw Self.failure(installing: error)
    }
  }

  /// Forwards from now on, in place of what the group had.
  ///
  /// - Parameter own: The connections that this host has already.
  package func install(_ plan: ForwardingPlan, keeping own: ConnectionList) throws(DrainForwardingError) {
    let changes: ForwardingChanges = try changes(for: plan)
    do throws(NetfilterRefusal) {
      try state.withLock { state throws(NetfilterRefusal) in
        while true {
          var batch: NetfilterBatch = changes.install(keeping: own, capacity: capacity, isOwned: state.isOwning)
          do throws(NetfilterRefusal) {
            try state.socket.commit(&batch)
            break
          } catch {
            let creation: Int32 = Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(NFT_MSG_NEWTABLE.rawValue)
            let isUnknown: Bool = [EINVAL, EOPNOTSUPP].contains(error.first.cause.code)
            guard state.isOwning, error.first.type == creation, isUnknown else { throw error }
            state.isOwning = false
          }
        }
      }
    } catch {
      throw Self.failure(installing: error)
    }
    note(changes, hooked: [])
  }

  /// Follows another plan, whose lifetime counts from now. The connections that were noted stay.
  package func update(_ plan: ForwardingPlan) throws(DrainForwardingError) {
    let operation: String = "change the forwarding table"
    // New connections may have gone unnoted meanwhile.
    guard state(of: plan.group) == .forwarding, let installed = state.withLock({ $0.installed[plan.group] }) else {
      throw DrainForwardingError(operation: operation, cause: Errno(code: ENOENT, detail: "forwarding has ended"))
    }
    let changes: ForwardingChanges = try changes(for: plan)
    try commit(changes.update(hooked: installed.hooked), operation)
    note(changes, hooked: installed.hooked)
  }

  /// Whether the kernel forwards for a group as it was last told.
  package func state(of group: String) -> ForwardingState {
    guard let installed = state.withLock({ $0.installed[group] }) else { return .missing }
    let table: NetfilterTable = table(of: group)
    do throws(NetfilterRefusal) {
      guard try marks(of: table) == installed.marks else { return .missing }
      guard try count(ForwardingFamily.full, in: table) == 0 else { return .full }
      return try count(ForwardingFamily.alive, in: table) == ForwardingFamily.both.count ? .forwarding : .expired
    } catch {
      // Other programs' transactions are no reason to end a drain.
      return error.first.cause.code == EAGAIN ? .forwarding : .missing
    }
  }

  /// Stops forwarding for a group, if it does.
  package func remove(_ group: String) throws(DrainForwardingError) {
    try commit(.transaction { table(of: group).delete(&$0) }, "remove the forwarding table")
    state.withLock { $0.installed[group] = nil }
  }

  /// The same for all groups of the cluster, also for what an earlier agent has left.
  package func removeAll() throws(DrainForwardingError) {
    let names: [String]
    do throws(NetfilterRefusal) {
      names = try list(Self.listTables()) { $0.netfilterAttributes.text(NFTA_TABLE_NAME) }
    } catch {
      throw DrainForwardingError(operation: "list the forwarding tables", cause: error.first.cause)
    }
    for name in names where name.hasPrefix(prefix) { try remove(String(name.dropFirst(prefix.count))) }
  }

  // MARK: Changes

  private func table(of group: String) -> NetfilterTable {
    NetfilterTable(name: prefix + group, family: UInt8(NFPROTO_NETDEV))
  }

  private func changes(for plan: ForwardingPlan) throws(DrainForwardingError) -> ForwardingChanges {
    let query: InterfaceQuery = state.withLock { $0.socket.interfaces }
    var links: [ForwardingLink] = []
    for link in plan.links {
      do throws(Errno) {
        let index: Int32 = try query.index(of: link.interface)
        let name: String = try query.name(of: index)
        let (type, own): (Int32, HardwareAddress) = try query.hardware(of: name)
        guard type == Int32(ARPHRD_ETHER) else { throw Errno(code: EOPNOTSUPP, detail: "it is not Ethernet") }
        // The lowest bit of the first octet marks a group.
        let others: Set<HardwareAddress> = Set(link.hops.filter { $0.bytes[0] & 1 == 0 }).subtracting(
          [.zero, own] + link.virtualMACs
        )
        guard !others.isEmpty, others.count == link.hops.count else {
          throw Errno(code: EINVAL, detail: "\(link.hops) are not the MAC addresses of different other hosts")
        }
        // Two names of one interface share its chains.
        guard !links.contains(where: { $0.index == index }) else { continue }
        var merged: ForwardingPlan.Link = link
        merged.virtualMACs = plan.links.filter { (try? query.index(of: $0.interface)) == index }.flatMap(\.virtualMACs)
        links.append(ForwardingLink(plan: merged, index: index, name: name, hardwareAddress: own))
      } catch {
        throw DrainForwardingError(operation: "forward on \(link.interface)", cause: error)
      }
    }
    return ForwardingChanges(table: table(of: plan.group), plan: plan, links: links)
  }

  private func commit(_ batch: NetfilterBatch, _ operation: String) throws(DrainForwardingError) {
    var batch: NetfilterBatch = batch
    do throws(NetfilterRefusal) {
      try state.withLock { state throws(NetfilterRefusal) in try state.socket.commit(&batch) }
    } catch {
      throw DrainForwardingError(operation: operation, cause: error.first.cause)
    }
  }

  /// Remembers a table that was just made or changed. Without its marks it counts as missing.
  private func note(_ changes: ForwardingChanges, hooked: Set<Int32>) {
    let marks: Set<LeaseGateMark>? = try? marks(of: changes.table)
    let installed: Installed? = marks.map { Installed(hooked: hooked.union(changes.links.map(\.index)), marks: $0) }
    state.withLock { $0.installed[changes.plan.group] = installed }
  }

  /// Installing relies on no table, so what is missing then is missing in the kernel.
  private static func failure(installing refusal: NetfilterRefusal) -> DrainForwardingError {
    var cause: Errno = refusal.first.cause
    if [ENOENT, EOPNOTSUPP, EAFNOSUPPORT].contains(cause.code) {
      let detail: String =
        "the kernel lacks one of the modules \(DrainForwardingError.modules), or nf_tables for netdev"
      cause = Errno(code: cause.code, detail: detail)
    }
    return DrainForwardingError(operation: "install the forwarding table", cause: cause)
  }

  // MARK: Questions

  private static func listTables() -> NetfilterBatch {
    .question(NFT_MSG_GETTABLE, family: UInt8(NFPROTO_NETDEV), flags: NLM_F_DUMP)
  }

  private func marks(of table: NetfilterTable) throws(NetfilterRefusal) -> Set<LeaseGateMark> {
    let tables: [LeaseGateMark] = try list(Self.listTables()) { LeaseGateMark(table: $0, named: table.name) }
    return Set(tables).union(try list(table.listRules()) { LeaseGateMark(rule: $0) })
  }

  private func count(_ set: String, in table: NetfilterTable) throws(NetfilterRefusal) -> Int {
    try list(table.list(set)) { LeaseGateElement.all(in: $0).count }.reduce(0, +)
  }

  private func list<Element: Sendable>(
    _ question: NetfilterBatch,
    _ read: (NetlinkMessage) -> Element?
  ) throws(NetfilterRefusal) -> [Element] {
    try state.withLock { state throws(NetfilterRefusal) in try state.socket.list(question, read) }
  }
}
