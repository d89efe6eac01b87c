// Forwarding to an old master that drains, with a table for each group.
//
// A table outlives its agent: the VIPs and the lease do too, for a moment, and without the table the kernel would reset the old master's
// connections. Forwarding stops by itself when the plan's lifetime is over, also in a saved copy of the ruleset, and the next agent
// removes the table. From Linux 6.9 on a table belongs to the socket that made it while that is open, so `nft flush ruleset` spares it.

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
  ///
  /// The kernel sizes a new set's hash table by the low 16 bits of this limit (`nelem_hint`), which can cost 1 MiB for
  /// an empty set. With a multiple of 65,536 the table starts small, and grows with the connections.
  package static let capacity: Int = 8 * 65_536

  private let prefix: String
  private let capacity: Int
  private let state: Mutex<State>

  private struct State: ~Copyable, Sendable {
    var socket: NetfilterSocket
    /// The features that the kernel has not refused yet.
    var features: ForwardingFeatures
    var installed: [String: Installed] = [:]
  }

  private struct Installed: Sendable {
    /// The interfaces that have chains.
    let hooked: Set<Int32>
    let marks: Set<LeaseGateMark>
  }

  /// Opens nf_tables of the calling thread's network namespace, and changes nothing there.
  package convenience init(cluster: String) throws(DrainForwardingError) {
    try self.init(cluster: cluster, capacity: Self.capacity, features: ForwardingFeatures())
  }

  init(cluster: String, capacity: Int, features: ForwardingFeatures) throws(DrainForwardingError) {
    // Not the prefix of gates.
    (prefix, self.capacity) = ("baton.\(cluster)/", capacity)
    do throws(NetfilterRefusal) {
      state = Mutex(State(socket: try NetfilterSocket(), features: features))
    } catch {
      throw DrainForwardingError(operation: "open nf_tables", cause: error.first.cause)
    }
  }

  /// Finds out whether the kernel would forward, which loads its modules, and changes nothing.
  @discardableResult
  package func rehearse() throws(DrainForwardingError) -> ForwardingFeatures {
    let other = HardwareAddress(virtualRouter: 1, .v4)
    let link = ForwardingPlan.Link(
      interface: "lo",
      addresses: [],
      hops: [other],
      virtualMACs: [other]
    )
    let loopback = ForwardingDevice(index: Int32(LeaseGateChain.loopbackIndex), name: "lo", hardwareAddress: .zero)
    let changes = ForwardingChanges(
      table: table(of: ""),
      plan: ForwardingPlan(group: "", links: [link], lifetime: .seconds(1)),
      links: [ForwardingLink(plan: link, device: loopback)]
    )
    return try install(changes, keeping: [:], isRehearsal: true)
  }

  /// Forwards from now on, in place of what the group had.
  ///
  /// - Parameter own: The connections that this host has already.
  package func install(_ plan: ForwardingPlan, keeping own: ConnectionList) throws(DrainForwardingError) {
    let changes: ForwardingChanges = try changes(for: plan)
    _ = try install(changes, keeping: own, isRehearsal: false)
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

  /// Makes a table with all the features that the kernel accepts, and returns those.
  private func install(_ changes: ForwardingChanges, keeping own: ConnectionList, isRehearsal: Bool)
    throws(DrainForwardingError) -> ForwardingFeatures
  {
    var changes: ForwardingChanges = changes
    changes.features = state.withLock { $0.features }
    while true {
      var batch: NetfilterBatch = changes.install(keeping: own, capacity: isRehearsal ? 1 : capacity)
      if isRehearsal { batch.omitCommit() }
      do throws(NetfilterRefusal) {
        try state.withLock { state throws(NetfilterRefusal) in try state.socket.commit(&batch) }
        let features: ForwardingFeatures = changes.features
        state.withLock { $0.features = features }
        return features
      } catch {
        if changes.features.hasPersistentOwner, Self.isUnsupported(NFT_MSG_NEWTABLE, error) {
          changes.features.hasPersistentOwner = false
        } else if changes.features.hasEgressHook, Self.isUnsupported(NFT_MSG_NEWCHAIN, error) {
          changes.features.hasEgressHook = false
        } else {
          throw Self.failure(installing: error)
        }
      }
    }
  }

  private static func isUnsupported(_ operation: nf_tables_msg_types, _ refusal: NetfilterRefusal) -> Bool {
    let type = Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(operation.rawValue)
    return refusal.first.type == type && [EINVAL, EOPNOTSUPP].contains(refusal.first.cause.code)
  }

  private func changes(for plan: ForwardingPlan) throws(DrainForwardingError) -> ForwardingChanges {
    let query: InterfaceQuery = state.withLock { $0.socket.interfaces }
    var links: [ForwardingLink] = []
    for link in plan.links {
      do throws(Errno) {
        let device: ForwardingDevice = try Self.device(of: link, query)
        // Two names of one interface share its chains.
        guard !links.contains(where: { $0.index == device.index }) else { continue }
        var merged: ForwardingPlan.Link = link
        let aliases: [ForwardingPlan.Link] = plan.links.filter { (try? query.index(of: $0.interface)) == device.index }
        (merged.virtualMACs, merged.inlets) = (aliases.flatMap(\.virtualMACs), aliases.flatMap(\.inlets).uniqued())
        links.append(ForwardingLink(plan: merged, device: device))
      } catch {
        throw DrainForwardingError(operation: "forward on \(link.interface)", cause: error)
      }
    }
    for link in plan.sideLinks {
      if let device = try? Self.device(of: link, query) { links.append(ForwardingLink(plan: link, device: device)) }
    }
    var taken = Set<Int32>(links.map(\.index))
    for position in links.indices {
      for inlet in links[position].plan.inlets {
        guard let index = try? query.index(of: inlet.interface), taken.insert(index).inserted else { continue }
        links[position].inlets.append(
          ForwardingDevice(
            index: index,
            name: inlet.interface,
            hardwareAddress: inlet.hardwareAddress,
            isBridgePort: inlet.isBridgePort
          )
        )
      }
    }
    let features: ForwardingFeatures = state.withLock { $0.features }
    return ForwardingChanges(table: table(of: plan.group), plan: plan, links: links, features: features)
  }

  private static func device(of link: ForwardingPlan.Link, _ query: InterfaceQuery) throws(Errno) -> ForwardingDevice {
    let index: Int32 = try query.index(of: link.interface)
    let name: String = try query.name(of: index)
    let (type, own): (Int32, HardwareAddress) = try query.hardware(of: name)
    guard type == Int32(ARPHRD_ETHER) else { throw Errno(code: EOPNOTSUPP, detail: "it is not Ethernet") }
    // The lowest bit of the first octet marks a group.
    let others = Set<HardwareAddress>(link.hops.filter { $0.bytes[0] & 1 == 0 }).subtracting(
      [.zero, own] + link.virtualMACs
    )
    guard !others.isEmpty, others.count == link.hops.count else {
      throw Errno(code: EINVAL, detail: "\(link.hops) are not the MAC addresses of different other hosts")
    }
    return ForwardingDevice(index: index, name: name, hardwareAddress: own)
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
    let installed: Installed? = marks.map { Installed(hooked: hooked.union(changes.hooked), marks: $0) }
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
    let rules: [LeaseGateMark] = try list(table.listRules()) { (message: NetlinkMessage) -> LeaseGateMark? in
      // An inlet that vanishes is no reason to end a drain.
      let chain: String = message.netfilterAttributes.text(NFTA_RULE_CHAIN) ?? ""
      return ForwardingDevice.owns(chain: chain) ? nil : LeaseGateMark(rule: message)
    }
    return Set(tables).union(rules)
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
