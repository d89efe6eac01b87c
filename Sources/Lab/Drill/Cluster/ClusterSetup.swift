// The part of a cluster that differs between its users: the kind of network, and how a daemon is configured and started.

import Glibc
import Testbed

/// Configures and starts the daemons of a `Cluster`.
package protocol ClusterSetup {
  associatedtype Net: Network
  /// The product that runs on the hosts.
  associatedtype Agent

  /// How long the cluster waits for a state by default, and how often it checks.
  static var polling: (timeout: Duration, pause: Duration) { get }

  /// Starts the daemon of one host.
  func launch(_ agent: Agent, on host: Host, in lab: Net) throws(DrillError) -> ChildProcess
}

extension ClusterSetup {
  package static var polling: (timeout: Duration, pause: Duration) { (.seconds(20), .milliseconds(20)) }
}

/// A setup for Baton alone. It writes a host's configuration only if the caller has not written one.
package protocol BatonSetup: ClusterSetup where Agent == Baton {
  /// The configuration of a host. Its key is the file `key` in the same directory.
  func text(for host: Host, in lab: Net) -> String
  func isWitness(_ host: Host, in lab: Net) -> Bool
}

extension BatonSetup {
  package func launch(_ agent: Baton, on host: Host, in lab: Net) throws(DrillError) -> ChildProcess {
    let path: String = agent.configurationPath(on: host)
    if access(path, F_OK) != 0 { try Files.write(text(for: host, in: lab), to: path) }
    return try agent.start(on: host, isWitness: isWitness(host, in: lab), workspace: lab.workspace)
  }
}
