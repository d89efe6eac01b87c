// Lends the connections and the lock of `apply` to commands that have requests of their own.

import Base
import ConfigFile
import Settings

/// A root shell on a running node. The host stays locked for as long as this lives.
package struct NodeShell {
  package let node: String
  /// The settings in force there.
  package let settings: ClusterSettings
  package let runtimeDirectory: String
  private let host: ShellHost

  /// Connects to all nodes of the cluster that the file names.
  package static func open(_ file: ClusterFile, options: RolloutOptions, console: any Console) throws(RolloutError)
    -> [NodeShell]
  {
    let fleet = Fleet(console, options)
    let cluster: ClusterState = try fleet.open(file)
    var shells: [NodeShell] = []
    for (node, state) in cluster.hosts.sorted(by: { $0.key < $1.key }) {
      guard state.daemon != nil else {
        throw RolloutError(.failed, "Baton does not run on \(node)", hint: "`baton apply` starts it")
      }
      // A daemon that is restarted reads the file on disk.
      guard let inForce = cluster.inForce[node], state.disk?.content?.fingerprint == inForce.fingerprint,
        let host = try fleet.host(node) as? ShellHost
      else { throw RolloutError(.failed, "the file on \(node) is not in force", hint: "run `baton apply` first") }
      let settings: ClusterSettings = try inForce.configuration(of: node).settings
      shells.append(
        NodeShell(node: node, settings: settings, runtimeDirectory: state.place.runtimeDirectory, host: host)
      )
    }
    return shells
  }

  /// Both ends of the ssh connection, if known.
  package var sessionAddresses: [IPAddress] { [host.serverAddress, host.clientAddress].compactMap(\.self) }

  /// Runs lines of bash, in which `$lock` is the path of the lock.
  package func run(_ script: [String], _ arguments: [String] = []) throws(RolloutError) -> (
    status: Int, output: [UInt8]
  ) {
    try host.run(script, arguments)
  }

  /// The script's output, harmless to a terminal.
  package func lines(_ script: [String], _ arguments: [String] = []) throws(RolloutError) -> [String] {
    printableLines(try run(script, arguments).output)
  }
}
