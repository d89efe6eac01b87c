// The connections of VIPs that are NATed to this host's own containers or ports. Reading the conntrack table takes
// milliseconds even when it is empty, so the routine list reads it only after such a connection has begun, and seldom
// to see them end.

import Base
import Connections
import LinuxNetwork
import System

/// NATed connections that end on this host. Used on the connections' thread only.
final class LocalTranslations {
  /// The VIPs' interfaces and the node's own addresses. Their links lead to other nodes, not to local containers.
  var shared: (interfaces: Set<String>, addresses: [IPAddress]) = ([], [])
  private var watch: TranslationWatch?
  private var last: (addresses: Set<IPAddress>, time: Instant, found: [LocalConnection])?
  /// A cache of whether each NAT target is on this host, and when the cache was last cleared.
  private var verdicts: (since: Instant, isLocal: [IPAddress: Bool]) = (BootClock.now, [:])
  /// Whether the table was last read just after a connection began, so that its handshake may have been incomplete.
  private var isHandshakePending: Bool = false

  /// How long a non-empty list of connections, and the cache of local NAT targets, stay valid.
  private static let lifetime: Duration = .seconds(10)

  /// Returns the NATed connections, from a cache unless a new one has begun or the cache has expired.
  func routine(of addresses: Set<IPAddress>) throws(SystemError) -> [LocalConnection] {
    guard Conntrack.isInUse else {
      stopWatching()
      return []
    }
    if watch == nil { watch = try TranslationWatch() }
    let begun: [Translation]? = Conntrack.setting("events") == 0 ? nil : watch?.news()
    let hasNews: Bool =
      try begun.map { (all: [Translation]) throws(SystemError) in
        try !local(all.filter { addresses.contains($0.connection.address) }, vips: addresses).isEmpty
      } ?? true
    defer { isHandshakePending = hasNews }
    if let last, last.addresses == addresses, !hasNews, !isHandshakePending,
      last.found.isEmpty || BootClock.now - last.time < Self.lifetime
    {
      return last.found
    }
    let found: [LocalConnection] = try current(of: addresses)
    last = (addresses, BootClock.now, found)
    return found
  }

  /// Reads the NATed connections of these VIPs from the conntrack table, bypassing the cache.
  func current(of addresses: Set<IPAddress>, isEstablishedOnly: Bool = false) throws(SystemError) -> [LocalConnection] {
    guard Conntrack.isInUse else { return [] }
    var table = try Conntrack()
    return try local(
      table.translations(of: addresses).filter { $0.isEstablished || !isEstablishedOnly },
      vips: addresses
    )
  }

  /// Unsubscribes from conntrack events until the next call of `routine`, which saves the kernel work.
  func stopWatching() {
    watch = nil
    last = nil
  }

  /// Returns the sockets that these entries lead to, as `ContainerResets` takes them. Call it before they are deleted.
  ///
  /// - Parameter vips: A socket on one of them is aborted as any other, and a tickle to it would leave this host.
  func targets(of entries: [LocalConnection], vips: Set<IPAddress>) throws(SystemError) -> ConnectionList {
    guard !entries.isEmpty else { return [:] }
    var table = try Conntrack()
    var found: [Translation] = []
    for entry in entries {
      if let translation = table.translation(of: entry), !vips.contains(translation.target) {
        found.append(translation)
      }
    }
    let here = Set<LocalConnection>(try local(found, vips: []))
    var sockets: ConnectionList = [:]
    for translation in found where here.contains(translation.connection) {
      sockets[translation.peer, default: []].insert(translation.inner)
    }
    return sockets
  }

  /// Returns the links that lead only to local containers.
  func containerLinks() throws(SystemError) -> ContainerLinks {
    try ContainerLinks(except: shared.interfaces, nodeAddresses: shared.addresses)
  }

  /// - Parameter vips: They count as local targets, though they have no route once they are released.
  private func local(_ translations: [Translation], vips: Set<IPAddress>) throws(SystemError) -> [LocalConnection] {
    if BootClock.now - verdicts.since >= Self.lifetime { verdicts = (BootClock.now, [:]) }
    let unknown = Set<IPAddress>(translations.lazy.map(\.target)).subtracting(vips).filter {
      verdicts.isLocal[$0] == nil
    }
    if !unknown.isEmpty {
      let links: ContainerLinks = try containerLinks()
      for target in unknown { verdicts.isLocal[target] = links.leadsToThisHost(target) }
    }
    return translations.filter { vips.contains($0.target) || verdicts.isLocal[$0.target] == true }.map(\.connection)
  }
}
