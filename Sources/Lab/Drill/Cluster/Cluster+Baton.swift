// Files and status of a cluster that runs Baton alone.

import Control
import Testbed

extension Cluster where Plan: BatonSetup {
  /// Takes over a network, and gives all hosts the same new key. No daemon runs yet.
  package convenience init(of hosts: [Host], in lab: Plan.Net, plan: Plan, agent: Baton) throws(DrillError) {
    self.init(of: hosts, in: lab, plan: plan, agent: agent, product: agent.name)
    let key: String = Baton.freshKey()
    try setUp { () throws(DrillError) in
      for host in hosts { try Files.write(key, to: host.directory + "/key", mode: 0o600) }
    }
  }

  package func configurationPath(on host: Host) -> String { agent.configurationPath(on: host) }

  package func runtime(of host: Host) -> String { agent.runtimeDirectory(of: host) }

  /// Writes a host's configuration.
  package func write(_ plan: Plan, on host: Host) throws(DrillError) {
    try write(text: plan.text(for: host, in: lab), on: host)
  }

  package func write(text: String, on host: Host) throws(DrillError) {
    try Files.write(text, to: configurationPath(on: host))
  }

  package func client(of host: Host) -> ControlClient { agent.client(of: host) }

  /// The status of a host's agent; nil while it does not answer.
  package func status(of host: Host) -> StatusReport? { try? client(of: host).status() }

  /// The first group, as a host reports it.
  package func group(on host: Host) -> GroupReport? { status(of: host)?.groups.first }
}
