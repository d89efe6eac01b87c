// What `baton init` says in the end: what it has written, and the commands that follow, to be copied as they are. Hosts are
// reached by their addresses there, because a fresh host has no other names for them.

import Base
import Configuration

/// The way from the first files to a running cluster.
struct NextSteps {
  private let first: FirstConfiguration
  private let files: FirstFiles
  private let hostName: String

  /// - Parameter hostName: The name of the host that has the files.
  init(_ first: FirstConfiguration, _ files: FirstFiles, hostName: String) {
    (self.first, self.files, self.hostName) = (first, files, hostName)
  }

  var text: String {
    let addresses = first.virtualAddresses.map { "\($0.address)/\($0.prefixLength) on \($0.interface)" }
    let probe = first.probe?.summary ?? "none: only host failures are detected"
    return """
      \(files.configuration) and \(files.key) are written.

        addresses  \(addresses.joined(separator: ", "))
        hosts      \(first.nodes.map(\.name).joined(separator: ", then "))
        probe      \(probe)

      Next, run these commands here:

      \(commands.map { "  \($0)\n" }.joined())
      """
  }

  private var commands: [String] {
    let usual = FirstFiles(FirstFiles.usualPath)
    let isInPlace = files.configuration == usual.configuration
    let copies =
      isInPlace ? [] : ["cp -p \(files.key) \(usual.key)", "cp -p \(files.configuration) \(usual.configuration)"]
    let names = [hostName, String(hostName.prefix { $0 != "." })].map { $0.lowercased() }
    let others = first.hosts.filter { !names.contains($0.name.lowercased()) }
    let distribution = others.flatMap { node in
      let isWitness = node.name == first.witness?.name
      let directory = isWitness ? FirstFiles.witnessDirectory : FirstFiles.directory
      let service = isWitness ? "baton-witness" : "batond"
      return [
        "scp -p \(usual.key) \(usual.configuration) \(node.address.family == .v6 ? "[\(node.address)]" : "\(node.address)"):"
          + "\(directory)/",
        "ssh \(node.address) 'baton check \(directory)/baton.yaml && systemctl enable --now \(service)'",
      ]
    }
    // The files may be written on a host that is none of them.
    guard others.count < first.hosts.count else { return copies + distribution }
    return copies + distribution + ["systemctl enable --now batond", "baton status"]
  }
}
