// Whether `baton check` and `baton import` take time in proportion to the number of groups. Processor time is compared, not
// wall time, so the verdict holds on a slow or busy machine.

import Base
import Glibc
import Testbed

/// Measures the commands that read large files.
package struct FileMeasurement {
  /// The numbers of groups; each is compared with the one before.
  package var sizes: [Int] = [1_000, 10_000]
  private let tool: String

  /// How much more a group may cost in the larger file. Quadratic growth from 1,000 to 10,000 would be 10.
  private static let tolerance: Double = 1.5
  private static let runs: Int = 3

  private enum Command: String, CaseIterable {
    case check
    case checkWithAliases = "check, with aliases"
    case importKeepalived = "import"
  }

  /// - Parameter directory: Where `baton` is.
  package init(directory: String) { tool = directory + "/baton" }

  package func run(workspace: Workspace, narrate: (String) -> Void) throws(DrillError) -> [Finding] {
    // On a host that the file is for, `check` also compares the file with the host.
    let lab = try Lab(workspace: workspace)
    defer { lab.tearDown() }
    let host: Host = lab.hosts[0]
    try Tool.run(["ip", "-n", host.namespace, "address", "add", "10.128.0.1/9", "dev", Host.interface(path: 0)])
    var findings: [Finding] = []
    for command in Command.allCases {
      var previous: (groups: Int, time: Duration)?
      for groups in sizes.sorted() {
        narrate("files: \(command.rawValue), \(groups) groups")
        let arguments: [String] = try prepare(command, groups: groups, in: lab)
        let time: Duration = try leastTime(of: ["ip", "netns", "exec", host.namespace, tool] + arguments)
        findings.append(Self.finding(command, groups: groups, time: time, previous: previous))
        previous = (groups, time)
      }
    }
    return findings
  }

  private static func finding(
    _ command: Command,
    groups: Int,
    time: Duration,
    previous: (groups: Int, time: Duration)?
  ) -> Finding {
    let subject: String = "\(command.rawValue): \(groups) groups"
    let figures: [String: Double] = ["groups": Double(groups), "processorTime": time.milliseconds]
    guard let previous else {
      return Finding(subject: subject, measured: time.readable, budget: "", passed: nil, figures: figures)
    }
    let allowed: Duration = previous.time.scaled(by: tolerance * Double(groups) / Double(previous.groups))
    return Finding(
      subject: subject,
      measured: time.readable,
      budget: "≤ \(allowed.readable) (linear, × \(tolerance))",
      passed: time <= allowed,
      figures: figures
    )
  }

  private func leastTime(of arguments: [String]) throws(DrillError) -> Duration {
    var times: [Duration] = []
    for _ in 0..<Self.runs {
      let before: Duration = Self.timeOfChildren
      try Tool.run(arguments)
      times.append(Self.timeOfChildren - before)
    }
    return times.min() ?? .zero
  }

  private static var timeOfChildren: Duration {
    var usage = rusage()
    getrusage(RUSAGE_CHILDREN.rawValue, &usage)
    let seconds: Duration = .seconds(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec)
    return seconds + .microseconds(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec)
  }

  /// Writes the files, and returns the arguments of `baton`.
  private func prepare(_ command: Command, groups: Int, in lab: Lab) throws(DrillError) -> [String] {
    guard command == .importKeepalived else {
      let path: String = lab.hosts[0].directory + "/large.yaml"
      try Files.write(Self.configuration(groups: groups, hasAliases: command == .checkWithAliases, lab.hosts), to: path)
      return ["check", path, "--without-key"]
    }
    var arguments: [String] = ["import", "keepalived", "--output", "-"]
    for host in lab.hosts {
      let path: String = host.directory + "/large.conf"
      try Files.write(Self.keepalived(groups: groups, priority: host == lab.hosts[0] ? 150 : 100), to: path)
      arguments += [path, "--node", "\(host.name)=\(host.addresses[0])"]
    }
    return arguments
  }

  private static func address(of group: Int) -> String { "10.129.\(group / 250).\(group % 250 + 1)" }

  private static func configuration(groups: Int, hasAliases: Bool, _ hosts: [Host]) -> String {
    let shared: String = """
          interface: \(Host.interface(path: 0))
          priority: { \(hosts[0].name): 150, \(hosts[1].name): 100 }
          probes:
            page: { http: "http://127.0.0.1/health", interval: 5s }

      """
    var text: String = "cluster: large\nkey-file: key\nnode: \(hosts[0].name)\nnodes:\n"
    for host in hosts { text += "  \(host.name): { address: \(host.addresses[0]) }\n" }
    if hasAliases { text += "x-shared: &shared\n" + shared }
    text += "groups:\n"
    for group in 0..<groups {
      text += "  g\(group):\n    virtual-addresses: [\(address(of: group))/32]\n"
      text += "    routes: [10.1.\(group / 250).\(group % 250)/32 via 10.128.0.2 src \(hosts[0].addresses[0])]\n"
      text += hasAliases ? "    <<: *shared\n" : shared
    }
    return text
  }

  private static func keepalived(groups: Int, priority: Int) -> String {
    var text: String = "vrrp_script page {\n  script \"/usr/bin/test -e /run/ready\"\n  interval 5\n}\n"
    for group in 0..<groups {
      // An interface has 255 virtual router IDs.
      text += """
        vrrp_instance g\(group) {
          state BACKUP
          interface eth\(group / 250)
          virtual_router_id \(group % 250 + 1)
          priority \(priority)
          virtual_ipaddress {
            \(address(of: group))/24
          }
          track_script {
            page
          }
        }

        """
    }
    return text
  }
}
