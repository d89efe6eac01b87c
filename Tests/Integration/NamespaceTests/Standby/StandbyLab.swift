// A pair with hooks, a probe and a provider. Both hosts have one configuration, but their own programs and users.

import Control
import Drill
import Glibc
import Testbed
import Testing

struct StandbyLab {
  let pair: Cluster<DaemonPlan>
  private(set) var plan = DaemonPlan()

  static let secondAddress = "10.9.0.10"
  private var shared: String { pair.lab.directory }

  /// Returns when alpha serves.
  init(_ pair: Cluster<DaemonPlan>) throws {
    self.pair = pair
    let bin = shared + "/bin"
    try Files.makeDirectory(bin)
    plan.pingsVIP = true
    plan.virtualAddresses += ["\(Self.secondAddress)/24 on v9"]
    plan.hooks = "{ before-promote: { command: [\(bin)/before-promote], user: deploy }, master: [\(bin)/master] }"
    plan.probes = "{ app: { exec: [\(bin)/probe], user: root, interval: 1s } }"
    plan.provider = "{ command: [\(bin)/provider], check-interval: 1s }"
    let scripts = [
      "before-promote": "true", "probe": "true", "master": "printf %s $BATON_NODE > \(shared)/service",
      "provider": """
      case $1 in
        move) printf %s $BATON_NODE > \(shared)/cloud ;;
        locate) [ "$(cat \(shared)/cloud)" = $BATON_NODE ] && echo here || echo elsewhere ;;
      esac
      """,
    ]
    for host in pair.hosts {
      try Files.makeDirectory(host.directory + "/bin")
      for (name, text) in scripts {
        try Files.write("#!/bin/sh\n\(text)\n", to: host.directory + "/bin/" + name, mode: 0o755)
      }
      // Only uid 0 can enter the lab's directory.
      try write(users: "deploy:x:0:0::/:/bin/sh\n", on: host)
      try pair.ip(host.namespace, "link", "add", "v9", "type", "veth", "peer", "name", "w9")
      for interface in ["v9", "w9"] { try pair.ip(host.namespace, "link", "set", interface, "up") }
      try pair.write(plan, on: host)
      try start(host)
    }
    try pair.waitUntilSettled(master: pair.alpha)
    try pair.wait(for: "alpha to serve") { serves(pair.alpha) }
  }

  func write(users: String, on host: Host) throws {
    try Files.write((Files.text(of: "/etc/passwd") ?? "") + users, to: host.directory + "/passwd")
  }

  func start(_ host: Host) throws { try pair.start(on: host, environment: entering(host)) }

  /// The start of a command that sees a host's files. `ip netns exec` keeps the mounts private.
  private func entering(_ host: Host) -> [String] {
    let script = #"mount --bind "$1/bin" "$2/bin" && mount --bind "$1/passwd" /etc/passwd && shift 2 && exec "$@""#
    return ["ip", "netns", "exec", host.namespace, "sh", "-c", script, "sh", host.directory, shared]
  }

  /// The first failed check of `diagnose` on alpha; nil if it exits with 0.
  func alarm() throws -> String? {
    let diagnose = [BatonTests.programs + "/baton", "diagnose", "--runtime-directory", pair.runtime(of: pair.alpha)]
    let (status, output) = try Cluster.ending(entering(pair.alpha) + diagnose)
    guard status != 0 else { return nil }
    return output.split(separator: "\n").first { $0.hasPrefix("FAIL") }.map(String.init) ?? output
  }

  /// Whether the host has both VIPs, the cloud and the service, and the client gets an answer.
  func serves(_ host: Host) -> Bool {
    let addresses = (try? pair.ip(host.namespace, "-o", "addr")) ?? ""
    let ping = ["ip", "netns", "exec", pair.lab.clientNamespace, "ping", "-c", "1", "-W", "1", Lab.virtualAddress]
    return [Lab.virtualAddress, Self.secondAddress].allSatisfy { addresses.contains(" \($0)/") }
      && ["cloud", "service"].allSatisfy { Files.text(of: shared + "/" + $0) == host.name }
      && (try? Tool.run(ping)) != nil
  }
}
