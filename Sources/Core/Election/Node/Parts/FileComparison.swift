// Decides which of two differing configuration files is outdated. A master only suspects a peer's file. The peer has the
// last word, since it alone knows whether the operator chose that file. Docs/Design/Election.md#outdated-files

import Base
import Heartbeats
import Settings

struct FileComparison: Hashable, Codable, Sendable {
  private(set) var history: FileHistory
  /// Whether the operator has chosen the file in force since this agent started.
  private var isConfirmed = false
  private var peers: [WireID: Peer] = [:]
  /// Cached, because it takes a sort of all addresses.
  private var ownNotice: ReplacementNotice?

  private struct Peer: Hashable, Codable, Sendable {
    var bootID: UInt64 = 0
    var fingerprint: UInt64 = 0
    /// Whether the peer has run this node's file since this agent started. A later difference is then a rolling change.
    var hasAgreed = false
    /// Whether the peer has started with a file that this node has replaced.
    var isSuspect = false
    var saysOutdated = false
    /// Whether this node has rejected the peer's notice.
    var isRejected = false
  }

  init(_ history: FileHistory, startingWith fingerprint: UInt64, peers ids: [WireID]) {
    self.history = history
    self.history.load(fingerprint, peers: ids)
  }

  mutating func reload(_ fingerprint: UInt64, peers ids: [WireID]) {
    history.load(fingerprint, peers: ids)
    history.outdated = nil
    isConfirmed = true
    ownNotice = nil
    peers = peers.filter { ids.contains($0.key) }
  }

  /// Whether the peer is outdated, and this node has replaced its file.
  func hasReplacedFile(of id: WireID) -> Bool {
    guard let peer = peers[id] else { return false }
    return peer.isSuspect && peer.fingerprint != history.current && history.outdated == nil
  }

  /// Whether the peer is outdated, and has another file than this node.
  func isOutdated(_ id: WireID) -> Bool {
    guard let peer = peers[id], peer.fingerprint != history.current else { return false }
    return peer.saysOutdated || hasReplacedFile(of: id)
  }

  func standing(towards id: WireID) -> FileStanding? {
    if history.outdated != nil { return .outdated }
    return peers[id]?.isRejected == true ? .current : nil
  }

  mutating func notice(of file: ClusterSettings) -> ReplacementNotice {
    if let ownNotice { return ownNotice }
    let addresses: [IPAddress] = file.groups.flatMap { (group: GroupSettings) -> [IPAddress] in
      // The older file may have the same group without VIPs.
      var bare: GroupSettings = group
      bare.virtualAddresses = []
      return group.virtualAddresses.map(\.address) + bare.standIns
    }
    let notice = ReplacementNotice(keeping: addresses)
    ownNotice = notice
    return notice
  }

  /// - Parameters:
  ///   - isMaster: Whether this node is master of any group.
  ///   - isAlive: Whether the node of a name is alive.
  mutating func hear(_ heartbeat: Heartbeat, from name: String, isMaster: Bool, isAlive: (String) -> Bool) {
    var peer: Peer = peers[heartbeat.sender] ?? Peer()
    defer { peers[heartbeat.sender] = peer }
    let isNew: Bool = peer.bootID != heartbeat.bootID
    let hasReloaded: Bool = !isNew && peer.fingerprint != heartbeat.fingerprint
    let wasOutdated: Bool = peer.saysOutdated
    peer.bootID = heartbeat.bootID
    peer.fingerprint = heartbeat.fingerprint
    peer.saysOutdated = heartbeat.standing == .outdated
    if isNew || hasReloaded || wasOutdated || peer.saysOutdated {
      peer.isSuspect = (isNew && isMaster || peer.saysOutdated) && history.replaced.contains(peer.fingerprint)
    }
    if peer.fingerprint == history.current {
      history.noteAgreement(of: heartbeat.sender)
      peer.hasAgreed = true
      peer.isSuspect = false
      peer.isRejected = false
      if hasReloaded { isConfirmed = true }
      if hasReloaded || history.outdated?.replacedOn == name { history.outdated = nil }
    } else if let notice = heartbeat.replacement {
      if let known = history.outdated {
        // Two masters with different files must not change the VIPs in turns.
        guard known.replacedOn == name || !isAlive(known.replacedOn) else { return }
      } else if isConfirmed || history.isAhead(of: heartbeat.sender) || peer.hasAgreed || peer.isSuspect
        || peer.isRejected
      {
        // If two masters have replaced each other's files, neither is outdated.
        peer.isRejected = true
        peer.isSuspect = false
        return
      }
      history.outdated = OutdatedFile(replacedOn: name, kept: notice.kept)
    }
    if heartbeat.standing == .current { peer.isSuspect = false }
  }
}
