// The clients of both address families behind the router, and the observers that run beside them.

import Base
import Testbed

/// Watches a routed lab from outside, from before a fault until the client is served again.
final class RoutedClients {
  /// The result for one VIP.
  struct Result {
    let outage: Reading
    /// The time that the router took to change its route; zero if the route did not move to the successor.
    let delay: Duration
    /// How long two hosts answered.
    let twoHosts: Duration
  }

  private var probers: [Prober] = []
  private var holders: [HolderWatch] = []
  private var router: RouterWatch?
  private var processors: ProcessorWatch?

  /// Starts watching, and waits until the first host serves the client.
  init(in cluster: Cluster<RoutedPlan>) throws(DrillError) {
    do throws(DrillError) {
      for address in RoutedLab.virtualAddresses {
        var plan = Prober.Plan()
        plan.address = address
        holders.append(try HolderWatch(of: address, in: cluster.lab))
        probers.append(try Prober(in: cluster.lab.client.namespace, plan: plan))
      }
      router = try RouterWatch(on: cluster.lab.router)
      processors = try ProcessorWatch(before: Precedence.hosts)
      try cluster.require("the client to be served") { areServed(by: cluster.alpha) }
    } catch {
      end()
      throw error
    }
  }

  /// Whether a host serves the client in both families just now.
  func areServed(by host: Host) -> Bool { probers.allSatisfy { $0.isAnswered && $0.latestHost == host.number } }

  /// Stops watching.
  ///
  /// - Returns: IPv4, then IPv6.
  func finish(since begin: Instant, successor: Host) throws(DrillError) -> [Result] {
    let window: Range<Instant> = begin..<MonotonicClock.now
    let machine: Lateness = try processors?.stop() ?? Lateness()
    try router?.stop()
    var results: [Result] = []
    for (index, address) in RoutedLab.virtualAddresses.enumerated() {
      let answers: AnswerLog = try holders[index].stop()
      // Without this check, an observer that sees nothing would also report that two hosts never answered.
      guard answers.questions.contains(where: { $0.prompt != 0 }) else {
        throw DrillError("ping", address, "no host ever answered")
      }
      let client: ClientLog = try probers[index].stop().within(window)
      let lateness = Lateness(machine.spans + client.lateness(period: Prober.Plan().period).spans)
      results.append(
        Result(
          outage: Reading(longestOf: client.outages, lateness: lateness),
          delay: router?.delay(of: address, to: successor) ?? .zero,
          twoHosts: answers.twoHosts
        )
      )
    }
    return results
  }

  /// Ends the threads that still run.
  func end() {
    for prober in probers { _ = try? prober.stop() }
    for holder in holders { _ = try? holder.stop() }
    try? router?.stop()
    _ = try? processors?.stop()
  }
}
