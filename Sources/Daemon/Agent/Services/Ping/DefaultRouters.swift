// A router may answer for an address that no host has, so its answers do not show that a VIP is served.

import Base
import LinuxNetwork
import NIOCore
import Settings
import System

/// This host's default routers. Used on the heartbeat loop only.
final class DefaultRouters {
  private var routers: [DefaultRouter] = []
  private var vips: Set<IPAddress> = []
  /// When the routes may be read again; nil while they are being read.
  private var dueAt: Instant? = Instant(nanoseconds: .min)

  private static let spacing: Duration = .seconds(5)
  /// The kernel lists all routes, so a full BGP table takes seconds. The pause is at least this many times as long.
  private static let pauseFactor: Int = 50

  func start(_ settings: ClusterSettings) {
    configure(settings)
    guard settings.pingsVIP, settings.groups.contains(where: \.isPingable) else { return }
    let began: Instant = BootClock.now
    take(try? DefaultRouter.all(), askedAt: began)
  }

  func configure(_ settings: ClusterSettings) { vips = Set(settings.groups.flatMap(\.virtualAddresses).map(\.address)) }

  /// Returns the routers whose answers for a VIP do not count. A router whose address is a VIP is the cluster's master.
  func excluded(for vip: IPAddress, on interface: Int32) -> [IPAddress] {
    let onLink: [IPAddress] = routers.filter { $0.interface == interface }.map(\.address)
    return onLink.contains(vip) ? [] : onLink.filter { !vips.contains($0) }
  }

  /// Reads the routes again if that is due, since DHCP or a router advertisement may add one after the start.
  func refresh(on loop: any EventLoop) {
    let began: Instant = BootClock.now
    guard let due = dueAt, began >= due else { return }
    dueAt = nil
    let bound = NIOLoopBound(self, eventLoop: loop)
    let isStarted: Bool = SideThread.start {
      let found: [DefaultRouter]? = try? DefaultRouter.all()
      bound.execute { $0.take(found, askedAt: began) }
    }
    if !isStarted { take(nil, askedAt: began) }
  }

  private func take(_ found: [DefaultRouter]?, askedAt: Instant) {
    routers = found ?? routers
    let now: Instant = BootClock.now
    dueAt = now + max(Self.spacing, (now - askedAt) * Self.pauseFactor)
  }
}
