// Tests the daemon's sd_notify(3) messages and its real-time threads.

import Control
import Drill
import Glibc
import Testbed
import Testing

extension BatonTests {
  @Suite("As a service")
  struct DaemonServiceTests {
    @Test("The service manager hears of readiness, status, life, reload and end")
    func notification() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        try pair.write(DaemonPlan(), on: alpha)
        let manager = try ManagerSocket(path: alpha.directory + "/notify")
        defer { manager.close() }
        let variables = ["NOTIFY_SOCKET=\(manager.path)", "WATCHDOG_USEC=400000"]
        try pair.start(on: alpha, environment: variables)

        try pair.wait(for: "READY=1") { manager.heard.contains("READY=1") }
        // Once the daemon reports readiness, its control socket must answer.
        #expect(pair.status(of: alpha) != nil)
        try pair.wait(for: "the status of a master") { manager.heard.contains("STATUS=web master") }
        let beats = manager.heard.count { $0 == "WATCHDOG=1" }
        try pair.wait(for: "the watchdog to be fed again and again") {
          manager.heard.count { $0 == "WATCHDOG=1" } >= beats + 4
        }

        manager.forget()
        try pair.daemon(on: alpha).signal(SIGHUP)
        try pair.wait(for: "RELOADING=1, then READY=1") {
          manager.heard.filter { !$0.hasPrefix("WATCHDOG") && !$0.hasPrefix("MONOTONIC_USEC=") }
            == ["RELOADING=1", "READY=1"]
        }
        #expect(manager.heard.contains { $0.hasPrefix("MONOTONIC_USEC=") })

        manager.forget()
        try pair.end(alpha, by: SIGTERM)
        #expect(manager.heard.contains("STOPPING=1"))
      }
    }

    @Test("A host that gets its name late is waited for, and says so once")
    func lateName() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        let named = DaemonPlan().text(for: alpha, in: pair.lab)
        let text = named.replacing("node: alpha\n", with: "")
        try Files.write(text, to: pair.configurationPath(on: alpha))
        let manager = try ManagerSocket(path: alpha.directory + "/notify")
        defer { manager.close() }
        /// With a host name of its own, which is wrong at first.
        func start() throws {
          let name = #"echo localhost > /proc/sys/kernel/hostname; exec "$@""#
          try pair.start(
            on: alpha,
            environment: [
              "NOTIFY_SOCKET=\(manager.path)", "WATCHDOG_USEC=4000000", "unshare", "--uts", "sh", "-c", name, "sh",
            ]
          )
          try pair.wait(for: "a word of what is missing") {
            manager.heard.contains("STATUS=Waiting: no node matches the host name `localhost`")
          }
        }

        // The host's own start is not held up, and it can be stopped.
        try start()
        #expect(manager.heard.contains("READY=1"))
        try pair.daemon(on: alpha).signal(SIGHUP)
        try pair.wait(for: "RELOADING=1, then READY=1") {
          manager.heard.drop { $0 != "RELOADING=1" }.contains("READY=1")
        }
        try pair.end(alpha, by: SIGTERM)
        #expect(manager.heard.contains("STOPPING=1"))

        manager.forget()
        try start()
        try pair.wait(for: "the watchdog to be fed") { manager.heard.contains("WATCHDOG=1") }
        _ = try Tool.run([
          "nsenter", "--target", "\(try pair.daemon(on: alpha).pid)", "--uts", "sh", "-c",
          "echo alpha.example.org > /proc/sys/kernel/hostname",
        ])
        try pair.wait(for: "alpha to be master") { pair.group(on: alpha)?.state == .master }
        let complaints = pair.log(of: alpha).split(separator: "\n").filter {
          $0.contains("this host is called `localhost`")
        }
        // Once for each start.
        #expect(complaints.count == 2, "\(pair.log(of: alpha))")
        #expect(!pair.log(of: alpha).contains("restarting it"))

        // Another mistake is not waited for.
        try pair.end(alpha, by: SIGTERM)
        try Files.write(text.replacing("key-file: key", with: "key-file: nokey"), to: pair.configurationPath(on: alpha))
        #expect(try pair.batond(alpha).status == 78)
      }
    }

    /// Runs as the process's user, since root needs CAP_SYS_RESOURCE for the limits of another.
    private static func limitFiles(of pid: pid_t, to count: Int) throws {
      var owner = stat()
      try #require(stat("/proc/\(pid)", &owner) == 0)
      let asOwner = ["setpriv", "--reuid=\(owner.st_uid)", "--regid=\(owner.st_gid)", "--keep-groups"]
      _ = try Tool.run(asOwner + ["prlimit", "--pid", "\(pid)", "--nofile=\(count):"])
    }

    @Test("A daemon that cannot open files any more keeps its group, and says what it lacks")
    func shortageOfFiles() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.probes = #"{ port: { tcp: "127.0.0.1:80", interval: 100ms, timeout: 100ms } }"#
        try pair.write(plan, on: alpha)
        try pair.startServices()
        try pair.start(on: alpha)
        try pair.wait(for: "alpha to be master") { pair.group(on: alpha)?.state == .master }

        // Each attempt needs a new socket in the prober, and with this limit there is none.
        let prober = try #require(try pair.daemon(on: alpha).family.first { $0.name == "baton-prober" })
        let processes = [prober.pid, try pair.agent(of: alpha)]
        let mark = try pair.lastEvent(of: alpha)
        for pid in processes { try Self.limitFiles(of: pid, to: 3) }
        try pair.wait(for: "the shortage") { pair.loggedEvents(of: alpha).has("shortage") }
        try pair.expectToLast("alpha holds the group") { pair.has(Lab.virtualAddress, alpha) }
        for pid in processes { try Self.limitFiles(of: pid, to: 1024) }
        try pair.wait(for: "the daemon to answer again") { pair.status(of: alpha) != nil }
        #expect(try pair.journal(of: alpha, since: mark).filter { $0.kind == "transition" }.isEmpty)
      }
    }

    @Test("Asked to be real-time, it is, and says so", .enabled(if: Scheduling.isRealtimePermitted, "needs SCHED_FIFO"))
    func realtime() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.realtime = true
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha)
        try pair.wait(for: "alpha to be master") { pair.group(on: alpha)?.state == .master }
        let threads = Scheduling.threads(of: try pair.agent(of: alpha))
        let raised = threads.filter { $0.policy == UInt32(SCHED_FIFO) }
        #expect(pair.status(of: alpha)?.realtime == true)
        // The loop that sends heartbeats, and the thread that moves addresses; not those that serve people.
        #expect(raised.count == 2 && threads.count > 4, "\(threads)")
        #expect(raised.allSatisfy { $0.priority == 40 })
        #expect(raised.contains { $0.name.hasPrefix("NIO-") }, "\(threads)")
        let guardian = Scheduling.threads(of: try pair.daemon(on: alpha).pid)
        #expect(!guardian.isEmpty && guardian.allSatisfy { $0.policy == UInt32(SCHED_FIFO) }, "\(guardian)")
      }
    }

    @Test("Asked to be real-time without the right, it serves all the same, and says so")
    func realtimeRefused() throws {
      try Cluster.inLab { pair in
        let alpha = pair.alpha
        var plan = DaemonPlan()
        plan.realtime = true
        try pair.write(plan, on: alpha)
        try pair.start(on: alpha, environment: ["prlimit", "--rtprio=0", "setpriv", "--bounding-set=-sys_nice"])
        try pair.wait(for: "alpha to be master") { pair.group(on: alpha)?.state == .master }
        #expect(pair.status(of: alpha)?.realtime == false)
        #expect(pair.log(of: alpha).contains("real-time scheduling is configured but not permitted"))
      }
    }

    @Test("Not asked to be real-time, no thread is")
    func ordinary() throws {
      try Cluster.inLab { pair in
        try pair.write(DaemonPlan(), on: pair.alpha)
        try pair.start(on: pair.alpha)
        try pair.wait(for: "alpha to be master") { pair.group(on: pair.alpha)?.state == .master }
        let threads = Scheduling.threads(of: try pair.agent(of: pair.alpha))
        #expect(!threads.isEmpty && threads.allSatisfy { $0.policy == UInt32(SCHED_OTHER) }, "\(threads)")
        #expect(pair.status(of: pair.alpha)?.realtime == false)
      }
    }
  }
}

/// A stand-in for the service manager: a datagram socket that records the notifications.
private final class ManagerSocket {
  let path: String
  private let descriptor: Int32
  private var lines: [String] = []

  init(path: String) throws {
    self.path = path
    let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    self.descriptor = descriptor
    try #require(ControlSocket.withAddress(of: path) { bind(descriptor, $0, $1) } == 0, "bind \(path)")
  }

  /// Every line so far, in the order in which they came.
  var heard: [String] {
    var buffer = [UInt8](repeating: 0, count: 4096)
    while true {
      let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
      guard count > 0 else { return lines }
      lines += String(decoding: buffer[..<count], as: UTF8.self).split(separator: "\n").map(String.init)
    }
  }

  /// Forgets what was heard so far.
  func forget() {
    _ = heard
    lines = []
  }

  func close() {
    Glibc.close(descriptor)
    unlink(path)
  }
}

/// How the kernel schedules threads, by /proc/PID/task/TID/stat (proc(5)).
private enum Scheduling {
  struct Thread {
    let name: String
    let priority: UInt32
    let policy: UInt32
  }

  static func threads(of pid: pid_t) -> [Thread] {
    Files.names(in: "/proc/\(pid)/task").compactMap { thread in
      let directory = "/proc/\(pid)/task/\(thread)"
      guard let text = Files.text(of: directory + "/stat"), let end = text.lastIndex(of: ")") else { return nil }
      // The first field after the name is the third of all; 40 is rt_priority, 41 is policy.
      let fields = text[text.index(after: end)...].split(separator: " ")
      guard fields.count > 38, let priority = UInt32(fields[37]), let policy = UInt32(fields[38]) else { return nil }
      return Thread(name: Files.text(of: directory + "/comm") ?? "", priority: priority, policy: policy)
    }
  }

  /// Whether this user may have SCHED_FIFO here: asked of the kernel, by a program that tries.
  static var isRealtimePermitted: Bool { (try? Tool.run(["chrt", "--fifo", "40", "true"])) != nil }
}
