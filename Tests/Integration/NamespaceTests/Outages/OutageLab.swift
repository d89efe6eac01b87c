// A pair with a web application that can fail in several ways, and a client that measures how long it has waited.

import Base
import Control
import Drill
import Glibc
import Testbed

/// The lab of one `LastingOutage`. It throws and records nothing, so it may run on any thread.
final class OutageLab {
  let pair: Cluster<DaemonPlan>
  private var applications: [Host: ChildProcess] = [:]
  private var client: ChildProcess?

  static let router = "10.77.0.254"

  var alpha: Host { pair.alpha }
  var beta: Host { pair.beta }

  /// Files in the host's directory switch the faults on: with `stuck` it accepts nobody, with `full` it closes new
  /// connections, and with `sick` it fails `/health`. While `stopped` exists, it does not begin to listen.
  private static let application = #"""
    import os, socket, sys, threading, time
    has = lambda name: os.path.exists(sys.argv[1] + "/" + name)
    def serve(peer):
        with peer:
            try:
                while request := peer.recv(4096):
                    status = b"503 No" if b"/health" in request and has("sick") else b"200 OK"
                    peer.sendall(b"HTTP/1.1 " + status + b"\r\nContent-Length: 0\r\n\r\n")
            except OSError: pass
    try: listener = socket.socket(socket.AF_INET, socket.SOCK_STREAM, int(sys.argv[3]))
    except OSError: listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    while True:
        try:
            if not has("stopped"): listener.bind((sys.argv[2], 80)); break
        except OSError: pass
        time.sleep(0.2)
    listener.listen(512); listener.settimeout(0.1); open(sys.argv[1] + "/listens", "w")
    while True:
        if has("stuck"): time.sleep(0.1); continue
        try: peer = listener.accept()[0]
        except OSError: continue
        if has("full"): peer.close()
        else: threading.Thread(target=serve, args=(peer,), daemon=True).start()
    """#

  /// Opens a connection five times a second, and prints for how many milliseconds none has been answered.
  private static let visitor = #"""
    import socket, sys, time
    served = time.monotonic()
    for _ in range(600):
        try:
            with socket.create_connection((sys.argv[1], 80), 0.4) as server:
                server.sendall(b"GET / HTTP/1.1\r\n\r\n")
                if server.recv(99): served = time.monotonic()
        except OSError: pass
        print(int((time.monotonic() - served) * 1000), flush=True); time.sleep(0.2)
    """#

  /// Keeps some connections busy with requests, without waiting for answers.
  private static let regulars = #"""
    import socket, sys, time
    def connect():
        try: server = socket.socket(socket.AF_INET, socket.SOCK_STREAM, int(sys.argv[3]))
        except OSError: server = socket.socket()
        server.connect((sys.argv[1], 80)); return server
    servers = [connect() for _ in range(int(sys.argv[2]))]; print("connected", flush=True)
    for _ in range(300):
        for server in servers: server.sendall(b"GET / HTTP/1.1\r\n\r\n")
        time.sleep(0.3)
    """#

  init(_ workspace: Workspace, number: Int, paths: Int) throws(DrillError) {
    let lab = try Lab(workspace: workspace, number: number, paths: paths)
    var baton = try Baton(directory: BatonTests.programs)
    baton.isPatient = true
    pair = try Cluster(of: lab.hosts, in: lab, plan: DaemonPlan(), agent: baton)
    pair.plan.pingsVIP = true
    pair.plan.probes = Self.probes()
    try pair.lab.shell(in: lab.clientNamespace, "ip address add \(Self.router)/24 dev eth0")
  }

  /// A plain probe of the application, and any others.
  static func probes(path: String = "/", and other: String? = nil) -> String {
    "{ site: { http: \"http://127.0.0.1\(path)\" }\(other.map { ", " + $0 } ?? "") }"
  }

  // MARK: Files

  func set(_ flag: String, on hosts: [Host]) throws(DrillError) {
    for host in hosts { try Files.write("", to: "\(host.directory)/\(flag)") }
  }

  /// Writes a script in which `$HERE` is the host's directory, and returns its path. The hosts share it, since files that
  /// differ would keep the status from being healthy.
  func script(_ text: String, interpreter: String = "/bin/sh") throws(DrillError) -> String {
    let path = pair.lab.directory + "/script"
    let here = "HERE=\(pair.lab.directory)/$(ip netns identify $$ | sed 's/.*-//')"
    try Files.write("#!\(interpreter)\n\(here)\n\(text)\n", to: path, mode: 0o755)
    return path
  }

  func configure(_ host: Host) throws(DrillError) { try pair.write(pair.plan, on: host) }

  // MARK: Processes

  /// - Parameter isMultipath: Whether it uses Multipath TCP, where the kernel has that.
  func startApplications(on hosts: [Host]? = nil, at address: String = "0.0.0.0", isMultipath: Bool = false)
    throws(DrillError)
  {
    for host in hosts ?? pair.hosts {
      unlink(host.directory + "/listens")
      let arguments = [host.directory, address, isMultipath ? "262" : "0"]
      applications[host] = try pair.startProgram(["python3", "-IS", "-c", Self.application] + arguments, on: host)
      guard address == "0.0.0.0", access(host.directory + "/stopped", F_OK) != 0 else { continue }
      try pair.require("the application on \(host.name)") { access(host.directory + "/listens", F_OK) == 0 }
    }
  }

  func signalApplication(on host: Host, _ signal: Int32) { applications[host]?.signal(signal) }

  func startDaemons() throws(DrillError) {
    for host in pair.hosts {
      try configure(host)
      try pair.start(on: host)
      try pair.require("\(host.name) to run") { pair.status(of: host) != nil }
    }
  }

  /// Starts everything, and waits until both nodes call the cluster healthy, with alpha as its master.
  func settle(isMultipath: Bool = false) throws(DrillError) {
    try startApplications(isMultipath: isMultipath)
    try startDaemons()
    try awaitHealth(with: alpha)
  }

  func awaitHealth(with master: Host) throws(DrillError) {
    try pair.require("a healthy pair with master \(master.name)", within: .seconds(40)) {
      MonotonicClock.sleep(for: .milliseconds(200))
      return pair.hosts.allSatisfy { headline(on: $0) == "Healthy" && pair.group(on: $0)?.master == master.name }
    }
  }

  func connectRegulars(_ count: Int, isMultipath: Bool = false) throws(DrillError) {
    let arguments = [Lab.virtualAddress, "\(count)", isMultipath ? "262" : "0"]
    let program = try startClient(Self.regulars, arguments, log: "regulars")
    try pair.require("the regular clients") { Files.text(of: program.logPath)?.contains("connected") == true }
    // The application must have accepted them before it fails.
    MonotonicClock.sleep(for: .seconds(1))
  }

  func startVisitor() throws(DrillError) {
    client = try startClient(Self.visitor, [Lab.virtualAddress], log: "visitor")
    try pair.require("the client") { !waits.isEmpty }
  }

  private func startClient(_ program: String, _ arguments: [String], log: String) throws(DrillError) -> ChildProcess {
    try ChildProcess(
      ["python3", "-IS", "-c", program] + arguments,
      in: pair.lab.clientNamespace,
      logPath: "\(pair.lab.directory)/\(log).log",
      workspace: pair.lab.workspace
    )
  }

  func powerOff(_ host: Host) throws(DrillError) {
    try pair.inject(.powerOff(host))
    try pair.inject(.kill(host))
  }

  func removeRouter() throws(DrillError) {
    try pair.lab.shell(in: pair.lab.clientNamespace, "ip address del \(Self.router)/24 dev eth0")
  }

  // MARK: Observations

  /// How long the client had waited after each of its attempts.
  var waits: [Duration] {
    let lines = client.flatMap { Files.text(of: $0.logPath) }?.split(separator: "\n") ?? []
    return lines.compactMap { Int($0) }.map { .milliseconds($0) }
  }

  /// Nil for a node that does not run.
  func headline(on host: Host) -> String? { pair.status(of: host).map { Headline($0).title } }

  /// The first line of `baton report`.
  func report(on host: Host, since start: Timestamp) throws(DrillError) -> String {
    let text = try Tool.run([
      pair.agent.tool, "report", "--since", "\(start)", "--runtime-directory", pair.runtime(of: host),
    ])
    return String(text.prefix { $0 != "\n" })
  }
}
