// The firewall pair of Docs/Guide/Firewalls.md, with NAT and the real conntrackd. The files are the guide's own, with
// the lab's addresses and paths.
//
//     client ── path 0 (lan) ── alpha, beta ── path 1 (wan) ── outside

import Base
import Drill
import Glibc
import Testbed
import Testing

@Suite("The firewall guide", .serialized, .enabled(if: Privilege.isSufficient, "needs root or a user namespace"))
struct FirewallGuideTests {
  @Test("Connections through SNAT and DNAT survive a handover")
  func survivesHandover() throws {
    try Firewall.inLab { firewall in
      try firewall.handOver(to: firewall.pair.beta)
      try firewall.expectTraffic()
      // A second commit would delete the live entries for a moment, which resets a connection only now and then.
      try firewall.pair.wait(for: "the master hook") { firewall.conntrackdLog.contains("flushing caches") }
      #expect(firewall.conntrackdLog.ranges(of: "committing").count == 1)
    }
  }

  @Test("They survive a move there and back, and then a power-off")
  func powerOff() throws {
    try Firewall.inLab { firewall in
      let pair: Cluster<DaemonPlan> = firewall.pair
      for (master, backup) in [(pair.beta, pair.alpha), (pair.alpha, pair.beta)] {
        try firewall.handOver(to: master)
        try firewall.expectTraffic()
        try firewall.waitForReplicas(on: backup)
      }
      try pair.inject(.powerOff(pair.alpha))
      try pair.wait(for: "beta to take over") { pair.group(on: pair.beta)?.state == .master }
      try firewall.expectTraffic()
    }
  }

  @Test("Without before-promote, the new master resets them")
  func withoutCommit() throws {
    try Firewall.inLab(commits: false) { firewall in
      // If a client's packet comes first, the new master translates it as the old one did, and the connection goes on.
      firewall.stopClients()
      try firewall.handOver(to: firewall.pair.beta)
      try firewall.pair.wait(for: "a reset") { firewall.logs.contains { $0.contains("Error") } }
    }
  }

  @Test("A dead conntrackd does not stop a promotion")
  func deadConntrackd() throws {
    try Firewall.inLab { firewall in
      firewall.conntrackds[firewall.pair.beta.number].end()
      try firewall.handOver(to: firewall.pair.beta)
      #expect(firewall.pair.has(Lab.virtualAddress, firewall.pair.beta))
    }
  }
}

/// A pair that is set up as the guide says, with a busy connection through it from each side.
private struct Firewall {
  let pair: Cluster<DaemonPlan>
  private(set) var conntrackds: [ChildProcess] = []
  /// Both ends of both connections, the servers first.
  private var ends: [ChildProcess] = []

  private static let root: String = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
  private static let outerAddress: String = "10.78.0.100"
  private static let outside: String = "10.78.0.9"

  /// Sends a byte every millisecond, so that one arrives in any gap, and prints a dot for every fifty that it receives.
  private static let talker: String = """
    import select, socket, sys, time
    role, address, port = sys.argv[1], sys.argv[2], int(sys.argv[3])
    if role == "listen":
        listener = socket.create_server((address, port))
        print("listening", flush=True)
        peer = listener.accept()[0]
    else: peer = socket.create_connection((address, port))
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    received = 0
    while True:
        peer.send(b"x")
        time.sleep(0.001)
        if select.select([peer], [], [], 0)[0]: received += len(peer.recv(65536))
        if received >= 50: received = 0; print(".", end="", flush=True)
    """

  static func inLab(commits: Bool = true, _ body: (Firewall) throws -> Void) throws {
    try Cluster.inLab(paths: 2) { pair in
      var firewall = Firewall(pair: pair)
      for host in pair.hosts { try firewall.setUp(host, commits: commits) }
      try pair.start(on: pair.alpha)
      try pair.wait(for: "alpha to be master") { pair.group(on: pair.alpha)?.state == .master }
      try pair.start(on: pair.beta)
      try pair.waitUntilSettled(master: pair.alpha)
      try firewall.connect()
      try body(firewall)
    }
  }

  var logs: [String] { ends.map { Files.text(of: $0.logPath) ?? "" } }
  var conntrackdLog: String { Files.text(of: pair.beta.directory + "/conntrackd.log") ?? "" }

  func handOver(to host: Host) throws {
    let result: (status: Int, output: String) = try pair.baton(host, "handover", "gateway", "--to", host.name)
    try #require(result.status == 0, "\(result.output)")
    try pair.waitUntilSettled(master: host)
  }

  func stopClients() { for client in ends.suffix(2) { client.signal(SIGSTOP) } }

  /// Waits until every end has received more than can have been on its way.
  func expectTraffic() throws {
    func dots() -> [Int] { logs.map { $0.count { $0 == "." } } }
    let before: [Int] = dots()
    _ = MonotonicClock.wait(atMost: .seconds(20), every: .milliseconds(20)) {
      zip(dots(), before).allSatisfy { $0 > $1 + 2 } || logs.contains { $0.contains("Error") }
    }
    try #require(zip(dots(), before).allSatisfy { $0 > $1 + 2 } && ends.allSatisfy(\.isRunning), "\(logs)")
  }

  func waitForReplicas(on host: Host) throws {
    try pair.wait(for: "conntrackd on \(host.name) to know both connections") {
      let cache: String = (try? Tool.run(conntrackd(on: host) + ["-e"])) ?? ""
      return cache.split(separator: "\n").count { $0.contains("ESTABLISHED") } == 2
    }
  }

  private func conntrackd(on host: Host) -> [String] { ["conntrackd", "-C", host.directory + "/conntrackd.conf"] }

  /// The guide's block of code that has some words in it, for a host of the lab.
  private func block(with words: String, for host: Host) throws -> String {
    let guide: String = try #require(Files.text(of: Self.root + "/Docs/Guide/Firewalls.md"))
    let blocks: [Substring] = guide.split(separator: "```").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
    let block: Substring = try #require(blocks.first { $0.contains(words) }, "the guide has no \(words)")
    let peer: Host = pair.hosts[1 - host.number]
    let replacements: [(String, String)] = [
      ("10.1.0.254", Lab.virtualAddress), ("10.2.0.254", Self.outerAddress), ("10.1.0.", "10.77.0."),
      ("192.0.2.11", host.addresses[0]), ("192.0.2.12", peer.addresses[0]),
      ("on lan", "on eth0"), ("on wan", "on eth1"), ("\"wan\"", "\"eth1\""),
      ("/var/lock", host.directory), ("/var/run", host.directory),
      ("Syslog on", "LogFile \(host.directory)/conntrackd.log"), ("Systemd on", "Systemd off"),
      ("/etc/baton/conntrackd-hook", "\(host.directory)/conntrackd-hook, \(host.directory)/conntrackd.conf"),
    ]
    return replacements.reduce(String(block.drop { $0 != "\n" })) { $0.replacing($1.0, with: $1.1) }
  }

  private mutating func setUp(_ host: Host, commits: Bool) throws {
    let inHost: [String] = ["ip", "netns", "exec", host.namespace]
    try Tool.run(inHost + ["sysctl", "-qw", "net.ipv4.ip_forward=1"])
    try Tool.run(inHost + ["nft", "-f", "-"], input: try block(with: "table ip nat", for: host))
    try Tool.run(["install", "-m", "755", Self.root + "/etc/examples/conntrackd-hook", host.directory])
    try Files.write(try block(with: "Mode FTFW", for: host), to: host.directory + "/conntrackd.conf")
    conntrackds.append(try pair.startProgram(conntrackd(on: host), on: host))
    try pair.wait(for: "conntrackd on \(host.name)") { (try? Tool.run(conntrackd(on: host) + ["-s"])) != nil }
    let head: Substring = DaemonPlan().text(for: host, in: pair.lab).split(separator: "groups:")[0]
    let file: String = try block(with: "gateway:", for: host)
    var group: String = "groups:" + String(file.split(separator: "groups:")[1])
    if !commits { group.replace(/\ *before-promote.*\n/, with: "") }
    try Files.write(head + group, to: pair.configurationPath(on: host))
  }

  /// The outside has no route to the client, so nothing gets through without NAT.
  private mutating func connect() throws {
    let lab: Lab = pair.lab
    let outside: String = try lab.addHost("outside", number: 8, address: Self.outside, path: 1).namespace
    try pair.ip(lab.clientNamespace, "route", "add", "default", "via", Lab.virtualAddress)
    try talk(["listen", Self.outside, "7000"], in: outside)
    try talk(["listen", "10.77.0.9", "22"], in: lab.clientNamespace)
    try pair.wait(for: "the servers") { logs.allSatisfy { $0.contains("listening") } }
    try talk(["connect", Self.outside, "7000"], in: lab.clientNamespace)
    try talk(["connect", Self.outerAddress, "2222"], in: outside)
    try expectTraffic()
    try waitForReplicas(on: pair.beta)
  }

  private mutating func talk(_ arguments: [String], in namespace: String) throws {
    let log: String = "\(pair.lab.directory)/end\(ends.count).log"
    let command: [String] = ["python3", "-c", Self.talker] + arguments
    ends.append(try ChildProcess(command, in: namespace, logPath: log, workspace: pair.lab.workspace))
  }
}
