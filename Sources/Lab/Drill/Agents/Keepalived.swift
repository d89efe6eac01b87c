// The yardstick: keepalived, configured as well as its users do it. VRRP version 3 for intervals below a second,
// unicast as Baton's, the same priorities, a check script that asks the same question as Baton's HTTP probe, and,
// where the hosts have a second network, the advertisements there and the clients' interface tracked.

import Base
import Glibc
import Testbed

/// The installed keepalived.
package struct Keepalived: FailoverAgent {
  private let program: String
  private let usesDefaults: Bool

  package let name = "keepalived"
  package let meanIntervalShare = 1.0
  package let guardian: String? = nil

  /// Its time between two advertisements where a file names none.
  static let defaultInterval: Duration = .seconds(1)

  /// - Parameter usesDefaults: Whether its file has only what is required, whatever interval and probes a plan asks for.
  /// - Throws: When it is not installed.
  package init(usesDefaults: Bool = false) throws(DrillError) {
    guard let program = Tool.find("keepalived") else { throw DrillError("find", "keepalived", "not installed") }
    self.program = program
    self.usesDefaults = usesDefaults
  }

  /// Its check scripts start with setgroups(2), which a user namespace made without privilege forbids.
  package func obstacle(to scenario: Scenario) -> String? {
    switch scenario {
    case .handover:
      return "keepalived has no handover"
    case .killGuardian:
      return "keepalived has no guardian"
    case .serviceCrash, .failedProbe:
      let allowed = Files.text(of: "/proc/self/setgroups")?.hasPrefix("allow") ?? true
      return allowed ? nil : "keepalived cannot run its check script in a user namespace"
    default:
      return nil
    }
  }

  package func start(on host: Host, in lab: Lab, plan: ClusterPlan) throws(DrillError) -> ChildProcess {
    if usesDefaults { return try start(Self.minimalConfiguration(of: host, plan: plan), on: host, in: lab) }
    let text: String = Self.configuration(of: host, in: lab, plan: plan, check: host.directory + "/check")
    return try start(text, on: host, in: lab)
  }

  /// Starts it with a configuration, which may ask the service by the script `check` in the host's directory.
  func start(_ text: String, on host: Host, in lab: Lab) throws(DrillError) -> ChildProcess {
    let configuration = host.directory + "/keepalived.conf"
    try Files.write(Self.check, to: host.directory + "/check", mode: 0o755)
    try Files.write(text, to: configuration)
    return try ChildProcess(
      [
        program, "--dont-fork", "--vrrp", "--log-console", "--no-syslog", "--log-detail", "--use-file",
        configuration, "--pid", host.directory + "/keepalived.pid", "--vrrp_pid", host.directory + "/vrrp.pid",
      ],
      in: host.namespace,
      logPath: logPath(on: host),
      workspace: lab.workspace
    )
  }

  /// Its log is all there is to ask. A backup says so once; the bystander has seen the master answer.
  package func hasSettled(master: Host, backups: [Host], plan: ClusterPlan) -> Bool {
    ([master] + backups).allSatisfy { host in
      let log = Files.text(of: logPath(on: host)) ?? ""
      let expected = host == master ? "Entering MASTER STATE" : "Entering BACKUP STATE"
      return (0..<plan.groups).allSatisfy { log.contains("(\(ClusterPlan.groupName($0))) \(expected)") }
    }
  }

  package func stateChanges(on host: Host) -> Int {
    let log = Files.text(of: logPath(on: host)) ?? ""
    return log.split(separator: "\n").count { $0.contains("Entering ") && $0.contains(" STATE") }
  }

  package func handOver(from: Host, to: Host) throws(DrillError) {
    throw DrillError("hand over", "a group", "keepalived has no handover")
  }

  /// Asks for /health as Baton's probe does; bash talks TCP by itself.
  private static var check: String {
    """
    #!/bin/bash
    exec 3<>/dev/tcp/127.0.0.1/\(Service.port) || exit 1
    printf 'GET /health HTTP/1.0\\r\\n\\r\\n' >&3
    read -r -t 0.5 _ status _ <&3
    [ "$status" = 200 ]

    """
  }

  /// VRRP needs an instance for each address family.
  private static func minimalConfiguration(of host: Host, plan: ClusterPlan) -> String {
    let name: String = ClusterPlan.groupName(0)
    func instance(_ name: String, _ address: String, _ lines: [String]) -> String {
      """
      vrrp_instance \(name) {
        interface eth0
        virtual_router_id 1
        priority \(ClusterPlan.priorities[host.number])
        \(plan.preempt ? "" : "nopreempt")
        \(lines.joined(separator: "\n  "))
        virtual_ipaddress {
          \(address)
        }
      }

      """
    }
    let script: String = StateHook.path(on: host)
    let hooks: [String] = plan.hook == nil ? [] : StateHook.states.map { "notify_\($0) \"\(script) \($0)\"" }
    var text: String = hooks.isEmpty ? "" : "global_defs {\n  script_user root\n}\n"
    text += instance(name, "\(Lab.virtualAddress)/\(Lab.prefixLength)", hooks)
    if plan.hasIPv6 { text += instance(name + "-ipv6", Lab.virtualAddress6 + "/64", []) }
    return text
  }

  private static func configuration(of host: Host, in lab: Lab, plan: ClusterPlan, check: String) -> String {
    // The last network is the one of the heartbeats: with one network the clients' own.
    let path = lab.paths - 1
    let peers = lab.hosts.filter { $0 != host }.map { $0.addresses[path] }.joined(separator: "\n    ")
    let instances = (0..<plan.groups).map { number in
      """
      vrrp_instance \(ClusterPlan.groupName(number)) {
        state BACKUP
        interface \(Host.interface(path: path))
        virtual_router_id \(number + 1)
        priority \(ClusterPlan.priorities[host.number])
        advert_int \(plan.interval.milliseconds / 1_000)
        \(plan.preempt ? "" : "nopreempt")
        \(plan.virtualMAC ? "use_vmac\n  vmac_xmit_base" : "")
        unicast_src_ip \(host.addresses[path])
        unicast_peer {
          \(peers)
        }
        virtual_ipaddress {
          \(ClusterPlan.virtualAddress(number))/\(Lab.prefixLength) dev eth0
        }
        \(plan.hasRoute ? "virtual_routes {\n    \(Lab.routeBack)\n  }" : "")
        \(path > 0 ? "track_interface {\n    eth0\n  }" : "")
        \(plan.probes ? "track_script {\n    http\n  }" : "")
      }

      """
    }
    return """
      global_defs {
        router_id \(host.name)
        script_user root
        vrrp_version 3
      }
      vrrp_script http {
        script "\(check)"
        interval \(ClusterPlan.probeInterval.nanoseconds / 1_000_000_000)
        timeout 1
        rise 1
        fall 1
      }
      \(instances.joined())
      """
  }
}
