// Shared steps of the tests that build a network of their own.

import Drill
import Testbed

extension Topology {
  /// Gives an empty topology to a test, and takes everything away afterwards.
  static func run(_ body: (Topology) throws -> Void) throws {
    let workspace = try Workspace()
    defer { workspace.close() }
    try body(try Topology(workspace: workspace))
  }

  /// Starts servers on all hosts but a witness, and then Baton.
  func start(_ file: String, on hosts: [Host], serving servers: [Server] = [.web]) throws -> Cluster<SharedFile> {
    let agent = try Baton(directory: BatonTests.programs)
    let cluster = try Cluster(of: hosts, in: self, plan: SharedFile(file), agent: agent)
    try cluster.startServices(servers, on: hosts.filter { $0.name != "witness" })
    try cluster.startDaemons()
    return cluster
  }

  /// The name of the host that answers a client; nil when none does.
  func server(at address: String = "203.0.113.10", for client: Host) -> String? {
    (try? shell(on: client, "curl --noproxy '*' -sf -m 0.5 http://\(address)/"))?.filter { !$0.isNewline }
  }
}
