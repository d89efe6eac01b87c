// Puts virtual addresses onto interfaces and takes them off again: what makes a host the master for its clients.
//
// `add` and `remove` are idempotent. Each address succeeds or fails by itself, with its cause. An address that Baton
// did not add is never touched, even if it equals a VIP.

import Base
import Synchronization
import System

/// The kernel's address and link tables. Calls block, and are serialized.
package final class AddressTable: Sendable {
  private let host: Mutex<HostAddresses>

  /// Opens the tables of the calling thread's network namespace.
  package init() throws(SystemError) {
    do throws(Errno) {
      host = Mutex(try HostAddresses())
    } catch {
      throw SystemError("open netlink socket", cause: error)
    }
  }

  /// Adds the addresses in the order given, and updates any that Baton has already added.
  ///
  /// Each gets Baton's protocol tag, and is alone in its network (/32 or /128) unless `AddressPrefixes` says otherwise. So no own
  /// address of the host depends on it, or it on them.
  /// Clients in its configured network are answered by the host's own addresses there, or else by a route
  /// that comes and goes with it. IPv6 addresses skip duplicate address detection, which would keep them silent for a
  /// second, and are deprecated by default, so that the host's own connections do not leave from an address that may move
  /// away under them.
  ///
  /// - Parameters:
  ///   - lifetime: After how long the kernel removes them by itself, in whole seconds, rounded up, at least one; nil
  ///     for never. Either replaces what was said before.
  ///   - isRefresh: Whether only their lifetime is renewed, so that nobody waits for them to answer.
  /// - Returns: The addresses that failed, each with its cause; the others are there.
  package func add(_ addresses: [VirtualAddress], lifetime: Duration? = nil, isRefresh: Bool = false)
    -> [AddressFailure]
  {
    let outcomes = host.withLock { $0.add(addresses, lifetime: lifetime, isRefresh: isRefresh) }
    return zip(addresses, outcomes).compactMap { address, cause in
      cause.map { AddressFailure(operation: .add, address: address, cause: $0) }
    }
  }

  /// Removes Baton's addresses, even from renamed interfaces. An absent address counts as a success, as does one of the
  /// host's own, which stays.
  ///
  /// - Returns: The addresses that failed, each with its cause; the others are gone.
  package func remove(_ addresses: [VirtualAddress]) -> [AddressFailure] {
    let outcomes = host.withLock { $0.remove(addresses) }
    return zip(addresses, outcomes).compactMap { address, cause in
      cause.map { AddressFailure(operation: .remove, address: address, cause: $0) }
    }
  }

  /// When the first address of the latest `remove` was gone; nil if this process held none of them.
  package var removalBegan: Instant? { host.withLock { $0.removalBegan } }

  /// Sees to it that the clients of what is held can be answered, and that the host's own connections do not leave from a VIP, after
  /// the host's own addresses or links have changed.
  package func reviewRoutes() { host.withLock { $0.reviewRoutes() } }

  // MARK: Routes and rules

  /// Says what the host is to have besides its addresses, and with which. It follows at once.
  ///
  /// - Returns: The addresses that have another MAC address now.
  @discardableResult
  package func configure(_ plan: RoutingPlan) -> [VirtualAddress] { host.withLock { $0.configure(plan) } }

  /// What became of routes, rules and services since the last call, and which of them should be there and are not.
  package func takeRoutingNews() -> (news: [RoutingNews], refused: [RoutingEntry: Errno]) {
    host.withLock { ($0.takeRoutingNews(), $0.refused) }
  }

  /// Removes services, routes, rules and interfaces that another process of Baton's has left, the last ones first. Routes, rules and
  /// interfaces that others have put there stay.
  ///
  /// - Returns: The entries found, each with the error if it could not be removed.
  package func withdraw(_ entries: [RoutingEntry]) -> [(entry: RoutingEntry, cause: Errno?)] {
    let services = entries.compactMap { if case .service(let traffic) = $0 { traffic } else { nil } }
    let interfaces = entries.compactMap { if case .interface(let interface) = $0 { interface } else { nil } }
    let reversed = entries.reversed().filter {
      switch $0 {
      case .route, .rule: true
      case .interface, .service, .sync: false
      }
    }
    let sync = entries.compactMap { if case .sync(let sync) = $0 { sync } else { nil } }
    let outcomes = host.withLock { host in
      var outcomes = Array(zip(services.map(RoutingEntry.service), host.withdraw(services)))
      outcomes += zip(reversed, host.withdraw(reversed))
      outcomes += zip(interfaces.map(RoutingEntry.interface), host.withdraw(interfaces))
      return outcomes + sync.map { (.sync($0), host.withdraw($0)) }
    }
    return outcomes.compactMap { entry, cause in cause.map(HostRouting.isAbsence) ?? false ? nil : (entry, cause) }
  }

  // MARK: Virtual services

  /// Says which virtual services the host is to have, and with which addresses. Changes apply at once. Services are
  /// added before the first address; call `settleServices` after the last one has gone.
  package func balance(_ groups: [GroupServices]) { host.withLock { $0.balance(groups) } }

  /// Configures the IPVS connection sync daemon; nil stops it. A daemon that Baton did not start is left alone.
  package func synchronize(_ sync: ServiceSync?) { host.withLock { $0.synchronize(sync) } }

  /// Restores removed services, and retries refused ones.
  package func reviewServices() { host.withLock { $0.reviewServices() } }

  /// Removes the services of groups that have no address here any more. It may take long for thousands of servers, so it is apart
  /// from `remove`, after which others may take over.
  package func settleServices() { host.withLock { $0.settleServices() } }

  // MARK: Virtual MAC addresses

  /// Removes the interfaces for virtual MAC addresses that carry none any more. It may take some 20 ms, so it is apart from
  /// `remove`, after which others may take over. Since then they are silent.
  package func removeIdleInterfaces() { host.withLock { $0.removeIdleInterfaces() } }

  /// Says which addresses drain. The interfaces of their virtual MAC addresses still receive, but the gate lets nothing leave from
  /// there, since the switches would follow it. Answers leave by the interface below.
  package func setDraining(_ addresses: Set<VirtualAddress>) throws(SystemError) {
    do throws(Errno) {
      try host.withLock { host throws(Errno) in try host.setDraining(addresses) }
    } catch {
      throw SystemError("change the interface of a virtual MAC address", cause: error)
    }
  }

  /// The addresses with the interfaces to announce them on. Omits virtual-MAC addresses that this host does not hold.
  package func placed(_ addresses: [VirtualAddress]) -> [VirtualAddress] {
    host.withLock { host in addresses.compactMap { host.place(of: $0) } }
  }

  /// Whether this process has added the address, on any interface.
  func holds(_ address: IPAddress) -> Bool { host.withLock { $0.holds(address) } }

  // MARK: Tables

  /// The addresses of the host, Baton's and others'.
  package func addresses(where isWanted: (InstalledAddress) -> Bool = { _ in true }) throws(SystemError)
    -> [InstalledAddress]
  {
    do throws(Errno) {
      return try host.withLock { host throws(Errno) in try host.addresses(where: isWanted) }
    } catch {
      throw SystemError("list addresses", cause: error)
    }
  }

  /// Every interface of the host.
  package func links() throws(SystemError) -> [Link] {
    do throws(Errno) {
      return try host.withLock { host throws(Errno) in try host.links() }
    } catch {
      throw SystemError("list interfaces", cause: error)
    }
  }
}
