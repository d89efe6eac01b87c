// Which conntrack entries a move outdates, and when they are corrected.

import Base
import Election
import LinuxNetwork
import Settings
import System

/// Derives the necessary conntrack corrections from the node's effects. Does no I/O.
struct ConntrackAgenda: Sendable {
  private(set) var chores = ConntrackChores()
  private var held: Set<IPAddress> = []
  /// The groups that may come back after a hiccup, with the VIPs that have left meanwhile.
  private var awaited: [WireID: Set<IPAddress>] = [:]

  mutating func follow(_ effect: Effect) {
    switch effect {
    case .addAddresses(let group, _, let addresses):
      for address in addresses.lazy.map(\.address) {
        if held.insert(address).inserted { chores.loosens = true }
        awaited[group]?.remove(address)
        chores.moves[address] = .arrived
      }
    case .removeAddresses(let group, _, let addresses):
      for address in addresses.lazy.map(\.address) {
        // TCP window checks are relaxed as soon as the VIP leaves, since after its return that would come too late.
        if held.remove(address) != nil { chores.loosens = true }
        if awaited[group]?.insert(address) == nil { chores.moves[address] = .left }
      }
    case .keepSockets(let name, true):
      awaited[WireID(name: name)] = awaited[WireID(name: name)] ?? []
      chores.loosens = true
    case .keepSockets(let name, false):
      for address in awaited.removeValue(forKey: WireID(name: name)) ?? [] { chores.moves[address] = .left }
    // A peer that is out of touch may carry the traffic, though the VIPs never leave this host.
    case .journal(.peerDead), .journal(.peerAlive), .journal(.group(_, .rivalSeen)):
      if !held.isEmpty { chores.loosens = true }
    default: break
    }
  }

  mutating func takeChores() -> ConntrackChores { exchange(&chores, with: ConntrackChores()) }
}

/// The corrections to make in one pass through the conntrack table.
struct ConntrackChores: Equatable, Sendable {
  enum Move: Sendable {
    case arrived, left
  }

  /// The VIPs that arrived or left. Their UDP entries must go, because NAT is decided by a flow's first packet and a
  /// flow from a fixed port never restarts.
  var moves: [IPAddress: Move] = [:]
  /// Whether to relax TCP window tracking, because forwarded connections may advance through another host.
  var loosens: Bool = false

  var isEmpty: Bool { moves.isEmpty && !loosens }

  mutating func add(_ later: ConntrackChores) {
    moves.merge(later.moves) { $1 }
    loosens = loosens || later.loosens
  }

  /// Corrects the conntrack table. Blocks for as long as reading the table takes.
  func carryOut(_ settings: ClusterSettings) throws(SystemError) {
    let vips: [VirtualAddress] = settings.groups.flatMap(\.virtualAddresses)
    let virtual = Set<IPAddress>(vips.map(\.address))
    let present: [InterfaceAddress] = InterfaceAddress.all()
    let own: Set<IPAddress> = Set<IPAddress>(present.map(\.address)).subtracting(virtual)
    var table = try Conntrack()
    let found: [ConntrackEntry] = try table.entries { (entry: ConntrackEntry) in
      switch entry.kind {
      case .udp: moves[entry.destination] == (entry.isDestinationTranslated ? Move.left : Move.arrived)
      case .strictTCP: loosens && Self.canPassElsewhere(entry, own: own, virtual: virtual)
      case .otherTCP: false
      }
    }
    try table.loosen(found.filter { $0.kind == .strictTCP })
    var stale: [ConntrackEntry] = found.filter { $0.kind == .udp }
    let targets = Set<IPAddress>(stale.filter(\.isDestinationTranslated).map(\.replySource))
    if !targets.isEmpty {
      // Flows NATed to another host are kept: they still work, and conntrackd would delete them on the new master too.
      let links = try ContainerLinks(
        except: Set<String>(vips.map(\.interface)),
        nodeAddresses: settings.node.boundAddresses
      )
      let local: Set<IPAddress> = targets.filter(links.leadsToThisHost)
      stale.removeAll { $0.isDestinationTranslated && !local.contains($0.replySource) }
    }
    try table.delete(stale)
  }

  /// Whether a connection neither ends on this host nor is translated with an address that stays here.
  private static func canPassElsewhere(_ entry: ConntrackEntry, own: Set<IPAddress>, virtual: Set<IPAddress>) -> Bool {
    !virtual.contains(entry.source) && !virtual.contains(entry.replySource)
      && ![entry.source, entry.destination, entry.replySource, entry.replyDestination].contains(where: own.contains)
  }
}
