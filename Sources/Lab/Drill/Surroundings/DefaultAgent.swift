// Minimal configurations of both products: addresses, priorities and, where needed, a probe.

import Glibc
import Testbed

/// A product that can run at its defaults in any surroundings.
protocol DefaultAgent: FailoverAgent {
  /// Configures and starts it on a host.
  ///
  /// - Parameter probes: Whether it is to check that the service accepts connections.
  func startWithDefaults(on host: Host, in site: SurroundedLab, probes: Bool) throws(DrillError) -> ChildProcess
}

/// Starts a product at its defaults.
struct DefaultSetup: ClusterSetup {
  /// Whether the product checks that the service accepts connections.
  let probes: Bool

  static let polling: (timeout: Duration, pause: Duration) = (.seconds(60), .milliseconds(200))

  func launch(_ agent: any DefaultAgent, on host: Host, in lab: SurroundedLab) throws(DrillError) -> ChildProcess {
    // A daemon that started at real-time priority would stall the daemons of other labs.
    Precedence.take(0)
    return try agent.startWithDefaults(on: host, in: lab, probes: probes)
  }
}

extension Baton: DefaultAgent {
  func startWithDefaults(on host: Host, in site: SurroundedLab, probes: Bool) throws(DrillError) -> ChildProcess {
    let lab: Lab = site.lab
    let key: String = lab.directory + "/key"
    if access(key, F_OK) != 0 { try Files.write(Self.freshKey(), to: key, mode: 0o600) }
    let nodes: [String] = lab.hosts.map { "\($0.name): { address: \($0.addresses[0]) }" }
    let priorities: [String] = lab.hosts.map { "\($0.name): \(ClusterPlan.priorities[$0.number])" }
    let groups: [String] = site.sides.enumerated().map { number, side in
      """
        \(ClusterPlan.groupName(number)):
          virtual-addresses: [\(side.address)/\(Lab.prefixLength) on \(side.interface)]
          priority: { \(priorities.joined(separator: ", ")) }
          \(probes ? "probes: { service: { tcp: \"\(site.serviceAddress):\(Service.port)\" } }" : "")

      """
    }
    let text = """
      cluster: drill
      node: \(host.name)
      key-file: \(key)
      nodes: { \(nodes.joined(separator: ", ")) }
      groups:
      \(groups.joined())
      """
    try Files.write(text, to: configurationPath(on: host))
    return try start(on: host, workspace: lab.workspace)
  }
}

extension Keepalived: DefaultAgent {
  func startWithDefaults(on host: Host, in site: SurroundedLab, probes: Bool) throws(DrillError) -> ChildProcess {
    let script: String = host.directory + "/probe"
    try Files.write("exec 3<>/dev/tcp/\(site.serviceAddress)/\(Service.port)\n", to: script)
    let text: String = Self.defaults(of: host, sides: site.sides, check: probes ? "/bin/bash \(script)" : nil)
    return try start(text, on: host, in: site.lab)
  }

  /// A file with only what is required, and the command that checks the service, if any.
  static func defaults(of host: Host, sides: [SurroundedLab.Side], check: String?) -> String {
    let script: String? = check.map {
      "global_defs {\n  script_user root\n}\nvrrp_script service {\n  script \"\($0)\"\n}\n"
    }
    let instances: [String] = sides.enumerated().map { number, side in
      """
      vrrp_instance \(ClusterPlan.groupName(number)) {
        interface \(side.interface)
        virtual_router_id \(number + 1)
        priority \(ClusterPlan.priorities[host.number])
        virtual_ipaddress {
          \(side.address)/\(Lab.prefixLength)
        }
        \(check != nil ? "track_script {\n    service\n  }" : "")
      }

      """
    }
    return (script ?? "") + instances.joined()
  }
}
