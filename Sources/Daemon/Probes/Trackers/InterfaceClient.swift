// Watches an interface's carrier through netlink events. A change becomes the verdict after the debounce time.
//
// A carrier change that reverts within the debounce time is ignored. The interface is also read at every probe
// interval, in case an event was lost.

import Health
import LinuxNetwork
import NIOCore
import System

/// Watches one interface. Confined to one event loop.
final class InterfaceClient: ProbeClient {
  var onStep: ((String) -> Void)?

  private let watch: InterfaceWatch
  private let loop: any EventLoop
  private let report: (ProbeResult) -> Void
  private var monitor: NetworkMonitor?
  private var watched: WatchedDescriptor?
  /// The interface's latest fault before debouncing, or nil if the interface is up.
  private var seen: String?
  /// The debounced fault: `.some(nil)` if the interface is up, and nil before the first check.
  private var settled: String??
  private var settling: Scheduled<Void>?

  init(_ watch: InterfaceWatch, on loop: any EventLoop, report: @escaping (ProbeResult) -> Void) {
    self.watch = watch
    self.loop = loop
    self.report = report
  }

  func ask() {
    subscribe()
    do throws(SystemError) {
      let link: Link? = try Link.named(watch.name)
      onStep?("read the interface")
      see(Self.fault(of: link, named: watch.name))
    } catch {
      return report(ProbeResult(outcome: .denied(error.operation, error.cause) { .unreachable($0) }))
    }
    if let settled { report(ProbeResult(outcome: settled.map { .unmet($0) } ?? .passed(.zero))) }
  }

  func stop() {
    settling?.cancel()
    watched?.stop()
    watched = nil
    monitor = nil
  }

  /// Returns the reason why the interface cannot carry traffic, or nil if it is up.
  static func fault(of link: Link?, named name: String) -> String? {
    guard let link else { return "there is no interface \(name)" }
    if link.isUp { return nil }
    if !link.isAdministrativelyUp { return "\(name) is administratively down" }
    return link.hasCarrier ? "\(name) is not operational" : "\(name) has no carrier"
  }

  /// Subscribes to netlink link events. If that fails, the probe relies on polling.
  private func subscribe() {
    guard watched == nil else { return }
    do {
      let monitor = try NetworkMonitor(NetworkScope(names: [watch.name]))
      watched = try WatchedDescriptor(monitor.descriptor, on: loop) { [weak self] in self?.hear() }
      self.monitor = consume monitor
    } catch {
      onStep?("could not subscribe: \(error)")
    }
  }

  private func hear() {
    let events: [NetworkEvent]
    do throws(SystemError) {
      events = try monitor?.readEvents() ?? []
    } catch {
      // The netlink socket is unusable after an error. The next attempt opens a new one.
      watched?.stop()
      watched = nil
      monitor = nil
      return
    }
    for event in events {
      switch event {
      case .link(let link) where link.names.contains(watch.name): see(Self.fault(of: link, named: watch.name))
      case .linkRemoved(watch.name): see(Self.fault(of: nil, named: watch.name))
      case .link, .linkRemoved, .addressAdded, .addressRemoved, .routingRemoved, .overflow: break
      }
    }
  }

  private func see(_ fault: String?) {
    seen = fault
    guard let settled else {
      settled = .some(fault)
      return
    }
    guard (fault == nil) != (settled == nil) else {
      // The up or down state equals the debounced one, so a pending change is cancelled and only the message updated.
      settling?.cancel()
      settling = nil
      self.settled = .some(fault)
      return
    }
    guard watch.debounce > .zero else { return settle() }
    guard settling == nil else { return }
    settling = loop.assumeIsolated().scheduleTask(in: TimeAmount(watch.debounce)) { [weak self] in self?.settle() }
  }

  private func settle() {
    settling = nil
    settled = .some(seen)
    report(ProbeResult(outcome: seen.map { .unmet($0) } ?? .passed(.zero), isDecisive: true))
  }
}
