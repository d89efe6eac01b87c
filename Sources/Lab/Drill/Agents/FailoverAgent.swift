// The drill's interface to a failover product: how to configure and start it, when it has settled, and how to ask for a
// handover. The drill observes everything else from outside, in the same way for every product.

import Election
import Glibc
import Settings
import Testbed

/// The configuration of a cluster, in terms that all compared products share. A product ignores options that it lacks.
package struct ClusterPlan: Hashable, Sendable {
  /// The time between two heartbeats (advertisements).
  package var interval: Duration
  /// How many groups; the first has the virtual address that clients use.
  package var groups = 1
  /// How many virtual addresses each group has; for a product that can.
  package var addresses = 1
  /// Whether the service is probed over HTTP.
  package var probes = true
  /// Further servers on each host.
  package var servers: [Server] = []
  /// A large number of further probes of the web server, to measure their cost.
  package var manyProbes: ManyProbes?
  /// Whether the better host takes the address back when it returns.
  package var preempt = true
  /// Whether the virtual address has a MAC address that moves along, that of the virtual router 1.
  package var virtualMAC = false
  /// Whether the clients are in another network, to which only the route of their group leads.
  package var hasRoute = false
  /// Whether the last host only votes, and a master needs a majority; for a product that can.
  package var hasWitness = false
  /// The etcd cluster that runs on that host and decides in its place, if any.
  package var etcd: EtcdPlan?
  /// Whether the agents are to run with real-time priority, for a product that can.
  package var realtime = false
  /// Whether connections are to be reset when their address moves, for a product that can.
  package var resetsConnections: Bool = true
  /// Whether three hosts may form a quorum, as they do by default. That rules out a drain.
  package var allowsQuorum: Bool = true
  /// How long a planned move lets open connections finish, for a product that can.
  package var drain: Duration?
  /// How long a takeover is provisional, for a product that can; its default unless given.
  package var rideThrough: Duration?
  /// The state hook of the first group. keepalived gets it only with `usesDefaults`.
  package var hook: StateHook?
  /// Whether that hook waits until a move is final, for a product that can.
  package var hookWaits: Bool = false
  /// The heartbeat timeout; nil for the default.
  package var timeout: Duration?
  /// Whether the first group also has an IPv6 address, `Lab.virtualAddress6`.
  package var hasIPv6: Bool = false
  /// Whether Baton's file leaves all timing to the defaults; see `Baton.plainConfiguration`.
  var isPlain: Bool = false

  /// Probes of one kind, spread over the groups.
  package struct ManyProbes: Hashable, Sendable {
    package enum Kind: String, Hashable, Sendable, CaseIterable {
      case http, tcp
    }

    package var kind: Kind
    package var count: Int

    package static let perGroup = GroupSettings.maximumProbes

    /// How many a group has, from 0.
    func count(inGroup number: Int) -> Int { min(max(count - number * Self.perGroup, 0), Self.perGroup) }
  }

  /// The time between two probes of the service.
  package static let probeInterval: Duration = .seconds(1)
  /// How long an attempt of a probe may take.
  package static let probeTimeout: Duration = .milliseconds(500)
  /// The hosts' priorities, in their order.
  package static let priorities = [200, 100, 50]

  package init(interval: Duration) {
    self.interval = interval
  }

  /// A pair with one group and one `http` probe, as a user would write it by hand.
  static func plain(interval: Duration = ClusterSettings.defaultInterval) -> ClusterPlan {
    var plan = ClusterPlan(interval: interval)
    plan.isPlain = true
    return plan
  }

  /// Keeps the timeout at its shortest, in whole milliseconds, so that one fault does not lengthen it for the next.
  package mutating func fixTimeout() {
    timeout = .milliseconds((Timing(interval: interval).lease.nanoseconds + 999_999) / 1_000_000)
  }

  /// The name of a group, from 0.
  static func groupName(_ number: Int) -> String { number == 0 ? "web" : "web\(number)" }

  /// The virtual address of a group, from 0, where each has but one.
  static func virtualAddress(_ number: Int) -> String {
    // The first is the clients'; the others count up outside of the hosts' network.
    number == 0 ? Lab.virtualAddress : "10.79.\(number / 200).\(number % 200 + 1)"
  }

  /// The virtual addresses of a group, from 0.
  func virtualAddresses(_ group: Int) -> [String] {
    (group * addresses..<(group + 1) * addresses).map(Self.virtualAddress)
  }
}

/// A product that keeps a virtual address alive on the hosts of a lab.
package protocol FailoverAgent: Sendable {
  /// The product's name in reports.
  var name: String { get }

  /// The mean time between two of its heartbeats, as a share of the interval that it is configured with.
  var meanIntervalShare: Double { get }

  /// The name of its process that watches over the others and takes their addresses away, for a product that has one.
  var guardian: String? { get }

  /// Whether it promises that no client is left hanging when an address moves.
  var resetsConnections: Bool { get }

  /// How many connections of the first group the agent on a host knows of.
  func listedConnections(on host: Host) -> Int

  /// Why it cannot take part in a scenario on this machine, or nil when it can.
  func obstacle(to scenario: Scenario) -> String?

  /// Configures and starts it on a host, with everything it keeps in the host's directory.
  func start(on host: Host, in lab: Lab, plan: ClusterPlan) throws(DrillError) -> ChildProcess

  /// Whether it has settled: the master holds its groups and every backup knows that and stands ready. It may look
  /// at the agent's own status; the ARP observer checks that the VIP answers.
  func hasSettled(master: Host, backups: [Host], plan: ClusterPlan) -> Bool

  /// How many changes of state the agent on a host counts or has logged so far.
  func stateChanges(on host: Host) -> Int

  /// Asks for a planned handover of the first group.
  func handOver(from: Host, to: Host) throws(DrillError)
}

extension FailoverAgent {
  package var resetsConnections: Bool { false }

  package func listedConnections(on host: Host) -> Int { 0 }

  /// The agent's log on a host.
  package func logPath(on host: Host) -> String { host.daemonLog }

  /// The events in that log. Only Baton logs any.
  func loggedEvents(on host: Host) -> [LoggedEvent] { LoggedEvent.all(in: Files.text(of: logPath(on: host)) ?? "") }
}
