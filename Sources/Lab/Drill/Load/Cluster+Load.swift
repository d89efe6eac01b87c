// The cluster of `failover-drill measure load`: two hosts with nginx, or with HAProxy in front of nginx.

import Base
import Testbed

extension Cluster where Plan == LoadSetup {
  /// Builds a lab, and starts the services but no daemon.
  ///
  /// - Parameter number: Distinguishes labs that exist in one workspace at the same time.
  convenience init(_ situation: LoadSituation, _ contender: LoadContender, workspace: Workspace, number: Int = 0)
    throws(DrillError)
  {
    let lab = try Lab(workspace: workspace, number: number)
    self.init(of: lab.hosts, in: lab, plan: LoadSetup(situation: situation), agent: contender, product: contender.name)
    try setUp { () throws(DrillError) in
      for host in hosts {
        let service: ChildProcess =
          situation.hasProxy
          ? try startHAProxy(on: host, limit: situation.limit) : try startNginx(.web, on: host, limit: situation.limit)
        plan.services.append(service)
      }
    }
  }

  /// Starts the ARP observer, and waits until alpha has the VIP and beta could take over.
  func settle() throws(DrillError) {
    let observer = try ARPWatch(in: lab, period: plan.situation.resolution)
    watch = observer
    try require("\(alpha.name) to be master beside a standby") {
      observer.answered(by: [alpha]) && agent.agent.hasSettled(master: alpha, backups: [beta], plan: .plain())
    }
    plan.settled = MonotonicClock.now
  }

  /// When the VIP went to beta or came back, since the cluster settled. Silence is no move, since a full queue drops answers.
  var moves: [Instant] {
    var times: [Instant] = []
    let questions: [AnswerLog.Question] = watch?.log(since: plan.settled).questions ?? []
    for question in questions where question.answered != 0 {
      let isOnBeta: Bool = question.answered & 1 << UInt8(beta.number) != 0
      if isOnBeta == times.count.isMultiple(of: 2) { times.append(question.time) }
    }
    return times
  }

  private func startNginx(_ server: Server, on host: Host, limit: Int) throws(DrillError) -> ChildProcess {
    let additions: Server.NginxAdditions = try WebRequest.prepare(in: server.directory(on: host))
    let command: [String] = try server.nginxCommand("nginx", on: host, name: host.name, limit: limit, adding: additions)
    return try serve(command, on: host, port: server.port)
  }

  private func startHAProxy(on host: Host, limit: Int) throws(DrillError) -> ChildProcess {
    _ = try startNginx(.nginx, on: host, limit: 4 * limit)
    let path: String = host.directory + "/haproxy.cfg"
    let configuration: String = """
      global
        maxconn \(limit)
        nbthread 1
      listen service
        mode http
        bind 0.0.0.0:\(Service.port) backlog 4096
        timeout client 75s
        timeout connect 5s
        timeout server 75s
        server nginx 127.0.0.1:\(Server.nginx.port)

      """
    try Files.write(configuration, to: path)
    return try serve(["haproxy", "-db", "-f", path], on: host, port: Service.port)
  }

  private func serve(_ command: [String], on host: Host, port: UInt16) throws(DrillError) -> ChildProcess {
    let process: ChildProcess = try startProgram(command, on: host)
    let hasStarted: Bool = MonotonicClock.wait(atMost: Plan.polling.timeout) {
      !process.isRunning || (try? lab.shell(on: host, "ss -Hltn sport = :\(port)"))?.isEmpty == false
    }
    guard hasStarted, process.isRunning else {
      throw DrillError("start", command[0], Files.tail(of: process.logPath, lines: 5).joined(separator: "\n"))
    }
    return process
  }
}

extension Cluster {
  /// The number that follows a word in the output of a command on alpha.
  func number(after word: Substring, from command: String) throws(DrillError) -> Int {
    let output: String = try lab.shell(on: alpha, command)
    let words: [Substring] = output.split { !$0.isLetter && !$0.isNumber }
    guard let number = words.drop(while: { $0 != word }).dropFirst().first.flatMap({ Int($0) }) else {
      throw DrillError("read the output of", command, "no number follows \(word) in: \(output)")
    }
    return number
  }

  /// Limits each host's uplink to 10 Mbit/s, behind a queue that a few dozen downloads fill.
  func shapeUplinks() throws(DrillError) {
    let latency = Int(LoadSituation.queueLatency.milliseconds)
    for host in hosts {
      try lab.shell(on: host, "tc qdisc add dev eth0 root tbf rate 10mbit burst 32k latency \(latency)ms")
    }
  }

  /// How many packets alpha's queue has dropped. Throws if it has never been full.
  func queueDrops() throws(DrillError) -> Int {
    let drops: Int = try number(after: "dropped", from: "tc -statistics qdisc show dev eth0")
    guard drops > 0 else { throw failure("fill", "the uplink", "the queue never overflowed") }
    return drops
  }
}
