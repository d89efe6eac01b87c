// The client for many connections: processes in the client's namespace, with servers of their own on the hosts. Each client
// process reports how its connections end.

import Base
import Glibc
import Testbed

/// Many TCP connections to the VIPs of a cluster on a flat network.
package struct Load {
  /// How the connections are used.
  package enum Pattern {
    /// Thousands of idle connections to an IPv4 address, which only alpha serves.
    case idle(count: Int, to: String = Lab.virtualAddress)
    /// A stream of new connections that behave like programs: they wait for retransmissions, and give up after 3 s.
    case mixed(to: String = Lab.virtualAddress)
    /// Connections that stay open without a timeout and check every byte; `perAddress` of them go to each address.
    /// With several `turns` only one share of them is active at each tick, which saves CPU time.
    case checked(to: [String], turns: Int = 1)
    /// Clients of the hosts' own web servers. They have no timeout, and connect again when a connection ends.
    case web(WebRequest, clients: Int)
    /// Keep-alive connections to the same servers. Some are open from the start, and others follow in the time after `arrive`.
    case visitors(arrivingOver: Duration)
  }

  /// The behaviour of one connection.
  package enum Kind: String, CaseIterable, Sendable {
    /// Sends nothing. In the pattern `checked`, its answer comes at the end of the run.
    case waiting
    /// Receives data every 50 ms, and sends only acknowledgements.
    case downloading
    /// Sends a request every 50 ms.
    case chatting
    /// Sends one request, which is answered at once.
    case short
    /// Sends one request, which is answered after about a second.
    case long
    /// Sends several requests.
    case keepAlive = "keep_alive"
    /// Sends one request from a source port that it has used before.
    case reused
    /// Like `keepAlive`, but opened during a fault.
    case late

    /// The kinds of the pattern `checked`.
    package static let checked: [Kind] = [.waiting, .downloading, .chatting]
  }

  /// The end of one connection, as its client saw it.
  package struct End: Hashable, Sendable {
    package let address: String
    package let kind: Kind
    package let time: Instant
    /// Why the connection broke, or `hung` if the client gave up; nil if the client got all its bytes.
    package let failure: String?
  }

  /// How many connections are open from the start; 0 for the pattern `mixed`.
  package let count: Int
  private var servers: [ChildProcess] = []
  private var clients: [ChildProcess] = []

  /// How many connections of each kind go to each address in the pattern `checked`.
  package static let perKind: Int = 20
  package static let perAddress: Int = perKind * Kind.checked.count
  /// A process may open only so many files, and a client has only so many source ports for each server port.
  private static let perProcess: Int = 10_000

  /// Starts servers and clients, and waits until they are ready. They end with the cluster at the latest.
  package init<Plan>(_ pattern: Pattern, in cluster: Cluster<Plan>) throws(DrillError) where Plan.Net == Lab {
    guard Tool.find("python3") != nil else { throw DrillError("find", "python3", "not installed") }
    switch pattern {
    case .idle(let count, let address):
      self.count = count
      for (number, first) in stride(from: 0, to: count, by: Self.perProcess).enumerated() {
        let arguments: [String] = [address, "\(700 + number)", "\(min(Self.perProcess, count - first))"]
        try start(Self.idleProgram, arguments, servedBy: [cluster.alpha], in: cluster)
      }
    case .mixed(let address):
      count = 0
      try start(Self.mixedProgram, [address], servedBy: cluster.hosts, in: cluster)
    case .checked(let addresses, let turns):
      count = Self.perAddress * addresses.count
      try start(Self.checkedProgram, ["\(Self.perKind)", "\(turns)"] + addresses, servedBy: cluster.hosts, in: cluster)
      for (host, server) in zip(cluster.hosts, servers) {
        try Files.write("\(server.pid)\n", to: Self.pidFile(on: host))
      }
    case .web(let request, let count):
      self.count = count
      try start(Self.webProgram, [Lab.virtualAddress, request.rawValue, "\(count)"], log: "web", in: cluster)
    case .visitors(let length):
      count = Self.visitors.early
      try start(Self.visitorsProgram, [Lab.virtualAddress, "\(length.milliseconds)"], log: "visitors", in: cluster)
    }
  }

  /// The file with the pid of a host's server of the pattern `checked`. SIGHUP restarts that server.
  static func pidFile(on host: Host) -> String { host.directory + "/load.pid" }

  /// The connections that have ended so far. The pattern `mixed` reports them only after `finish`.
  package var ends: [End] {
    clients.flatMap(Self.lines).flatMap { (line: Substring) -> [End] in
      let words: [String] = line.split(separator: " ", maxSplits: 5).map(String.init)
      guard words.count == 6, words[0] == "end", let time = Int64(words[1]), let count = Int(words[2]),
        let kind = Kind(rawValue: words[4])
      else { return [] }
      let failure: String? = words[5] == "finished" ? nil : words[5]
      let end = End(address: words[3], kind: kind, time: Instant(nanoseconds: time), failure: failure)
      return Array(repeating: end, count: count)
    }
  }

  /// Whether every connection has ended.
  var haveAllEnded: Bool { clients.allSatisfy { Self.lines(of: $0).last == "done" } }

  /// Asks any pattern but `idle` to complete its connections, and waits for that. A connection that hangs
  /// without a timeout is missing from the result.
  ///
  /// - Parameter timeout: The default covers TCP's next retransmission after an interruption of 3 s.
  package func finish(within timeout: Duration = .seconds(8)) -> [End] {
    for process in servers + clients { process.signal(SIGUSR1) }
    _ = MonotonicClock.wait(atMost: timeout, every: .milliseconds(50)) { haveAllEnded }
    return ends
  }

  /// Finishes the pattern `mixed`, ends its processes, and sums up its connections.
  package func outcome() throws(DrillError) -> LoadOutcome {
    defer { end() }
    let ends: [End] = finish(within: .seconds(30))
    let lines: [Substring] = clients.flatMap(Self.lines)
    let line: Substring = lines.last { $0.hasPrefix("handshakes ") } ?? ""
    let numbers: [Int] = line.split(separator: " ").compactMap { Int($0) }
    guard numbers.count == 2 else {
      throw DrillError("finish", "the load", "no result in: " + lines.suffix(3).joined(separator: "\n"))
    }
    return LoadOutcome(ends: ends, lostSYNs: numbers[0], slowestHandshake: .nanoseconds(numbers[1]))
  }

  /// Counts the resets of the pattern `idle`, once the VIP has left alpha.
  ///
  /// - Parameter moment: The moment from which resets are timed.
  func tally(since moment: Instant) -> ConnectionTally {
    let resets: [Duration] = ends.map { max($0.time - moment, .zero) }
    return ConnectionTally(resets: resets, hung: count - resets.count)
  }

  /// Reads the reports of the pattern `web`. Throws if its program has died, since the counts would be too low.
  func webLog() throws(DrillError) -> WebLog {
    let lines: [Substring] = clients.flatMap(Self.lines)
    guard clients.allSatisfy(\.isRunning) else {
      throw DrillError("run", "the clients", "they ended: " + lines.suffix(3).joined(separator: "\n"))
    }
    let rows: [[Int]] = lines.map { $0.split(separator: " ").compactMap { Int($0) } }.filter { $0.count == 6 }
    guard let last = rows.last else { throw DrillError("run", "the clients", "they report nothing") }
    let seconds: [(served: Int, shutOut: Int)] = rows.map { ($0[0], $0[1]) }
    return WebLog(seconds: seconds, served: last[2], broken: last[3], left: last[4], open: last[5])
  }

  /// Has the served clients of the pattern `web` close their connections one by one. New clients take their place.
  func leave() {
    for client in clients { client.signal(SIGUSR2) }
  }

  /// Has the late clients of the pattern `visitors` connect one by one.
  func arrive() {
    for client in clients { client.signal(SIGUSR2) }
  }

  /// How many connections of the pattern `visitors` a host has answered.
  func served(by host: Host) -> Int { clients.flatMap(Self.lines).count { $0 == "served by \(host.name)" } }

  /// Kills clients and servers.
  package func end() {
    for process in clients + servers { process.end() }
  }

  /// Starts a server on each of some hosts, and then one client.
  ///
  /// - Parameter name: The start of the logs' names, which must differ between patterns that run at the same time.
  private mutating func start<Plan>(
    _ program: String,
    _ arguments: [String],
    servedBy hosts: [Host] = [],
    log name: String = "load",
    in cluster: Cluster<Plan>
  )
    throws(DrillError) where Plan.Net == Lab
  {
    let lab: Lab = cluster.lab
    let log: String = "\(name)-\(clients.count).log"
    let python: [String] = ["python3", "-c", Self.prelude + program]
    let started: [ChildProcess] = try hosts.map { (host: Host) throws(DrillError) in
      try Files.write("", to: "\(host.directory)/\(log)")
      return try cluster.startProgram(python + ["server"] + arguments, on: host, log: log)
    }
    servers += started
    for server in started { try Self.wait(for: "listening", from: server) }
    let path: String = "\(lab.directory)/\(log)"
    try Files.write("", to: path)
    let client = try ChildProcess(
      python + ["client"] + arguments,
      in: lab.clientNamespace,
      logPath: path,
      workspace: lab.workspace
    )
    clients.append(client)
    for process in [client] + started { try Self.wait(for: "ready", from: process) }
  }

  /// The complete lines of a process's output.
  private static func lines(of process: ChildProcess) -> [Substring] {
    (Files.text(of: process.logPath) ?? "").split(separator: "\n", omittingEmptySubsequences: false).dropLast()
  }

  private static func wait(for word: Substring, from process: ChildProcess) throws(DrillError) {
    _ = MonotonicClock.wait(atMost: .seconds(60)) { lines(of: process).contains(word) || !process.isRunning }
    guard lines(of: process).contains(word) else {
      let said: String = lines(of: process).suffix(3).joined(separator: "\n")
      throw DrillError("open", "many connections", said.isEmpty ? "they take over a minute" : said)
    }
  }
}
