// The common interface of the flat lab, the routed lab and free topologies.

/// Network namespaces and the cables between them.
package protocol Network {
  /// The workspace that records the namespaces and their processes for the clean-up.
  var workspace: Workspace { get }
  /// The ends of the logs of the network's own daemons, for error messages.
  var logTails: [String] { get }

  /// Adds a network fault to those that are in force. Throws for a fault that this network cannot have.
  func inject(_ fault: Fault) throws(DrillError)
  /// Undoes every fault that drops packets. A pulled cable stays pulled.
  func heal() throws(DrillError)
  /// Ends all processes in the namespaces and removes the namespaces.
  func tearDown()
}

extension Network {
  package var logTails: [String] { [] }

  /// Runs shell commands on a host, and throws when one fails.
  @discardableResult
  package func shell(on host: Host, _ script: String) throws(DrillError) -> String {
    try shell(in: host.namespace, script)
  }

  /// Runs shell commands in a namespace, and throws when one fails.
  @discardableResult
  package func shell(in namespace: String, _ script: String) throws(DrillError) -> String {
    try Tool.run(["ip", "netns", "exec", namespace, "sh", "-ec", script])
  }
}
