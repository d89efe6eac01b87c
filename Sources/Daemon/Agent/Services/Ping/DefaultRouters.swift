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
  private var pace: ReviewPace = .routers
  private var isReading: Bool = false

  func start(_ settings: ClusterSettings, on loop: any EventLoop) {
    configure(settings)
    if settings.pingsVIP, settings.groups.contains(where: \.isPingable) { refresh(on: loop) }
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
    guard !isReading, pace.isDue(at: began) else { return }
    isReading = true
    let bound = NIOLoopBound(self, eventLoop: loop)
    let isStarted: Bool = SideThread.start {
      let found: [DefaultRouter]? = try? DefaultRouter.all()
      bound.execute { $0.take(found, askedAt: began) }
    }
    if !isStarted { take(nil, askedAt: began) }
  }

  private func take(_ found: [DefaultRouter]?, askedAt: Instant) {
    routers = found ?? routers
    isReading = false
    pace.reviewed(from: askedAt, to: BootClock.now)
  }
}
