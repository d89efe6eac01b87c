// Thousands of waiting clients, and servers that hold their connections. A process may open only so many files and a client
// has only so many ports, so each ten thousand have a client process, a server process and a port of their own.

import Base
import Testbed

/// Many idle TCP connections to the virtual address of a lab.
struct Crowd {
  private let count: Int
  private var servers: [ChildProcess] = []
  private var clients: [ChildProcess] = []

  private static let perProcess: Int = 10_000
  private static let firstPort: Int = 700

  /// Opens the connections, to the host that has the address.
  init(of count: Int, to host: Host, in lab: Lab) throws(DrillError) {
    self.count = count
    let shares: [Int] = stride(from: 0, to: count, by: Self.perProcess).map { min(Self.perProcess, count - $0) }
    func start(_ role: String, _ number: Int, in namespace: String) throws(DrillError) -> ChildProcess {
      let log: String = "\(lab.directory)/crowd-\(role)-\(number).log"
      try Files.write("", to: log)
      let arguments: [String] = [role, Lab.virtualAddress, "\(Self.firstPort + number)", "\(shares[number])"]
      let command: [String] = ["python3", "-c", Self.program] + arguments
      return try ChildProcess(command, in: namespace, logPath: log, workspace: lab.workspace)
    }
    // After a failure, tearing down the lab ends those that have started.
    for number in shares.indices { servers.append(try start("server", number, in: host.namespace)) }
    try Self.wait(for: "listening", from: servers)
    for number in shares.indices {
      clients.append(try start("client", number, in: lab.clientNamespace))
      try Self.wait(for: "ready", from: [clients[number], servers[number]])
    }
  }

  /// Whether every client has learnt that its connection is over.
  var haveAllEnded: Bool { clients.allSatisfy { Self.lines(of: $0).last == "done" } }

  /// What has become of the connections, once their address has left the server's host.
  ///
  /// - Parameter moment: From when resets are timed.
  func tally(since moment: Instant) -> ConnectionTally {
    let resets: [Duration] = clients.flatMap(Self.lines).flatMap { (line: Substring) -> [Duration] in
      let numbers: [Int64] = line.split(separator: " ").compactMap { Int64($0) }
      guard numbers.count == 2 else { return [] }
      return Array(repeating: max(Instant(nanoseconds: numbers[0]) - moment, .zero), count: Int(numbers[1]))
    }
    return ConnectionTally(resets: resets, hung: count - resets.count)
  }

  /// Ends clients and servers.
  func end() {
    for process in clients + servers { process.end() }
  }

  private static func lines(of process: ChildProcess) -> [Substring] {
    (Files.text(of: process.logPath) ?? "").split(separator: "\n")
  }

  private static func wait(for word: Substring, from processes: [ChildProcess]) throws(DrillError) {
    for process in processes {
      _ = MonotonicClock.wait(atMost: .seconds(60)) { lines(of: process).contains(word) || !process.isRunning }
      guard lines(of: process).contains(word) else {
        let said: String = lines(of: process).suffix(3).joined(separator: "\n")
        throw DrillError("open", "many connections", said.isEmpty ? "they take over a minute" : said)
      }
    }
  }

  /// A client prints CLOCK_MONOTONIC and how many connections have ended, at most once a millisecond. Neither side exits,
  /// because freeing its sockets would take processor time from the measurement.
  private static let program: String = """
    import resource, select, signal, socket, struct, sys, time
    role, address, port, count = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if limit < count + 16: sys.exit(f"a process may open only {limit} files; raise ulimit -Hn to {count + 16}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    if role == "server":
        listener = socket.create_server(("", port), backlog=4096)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        print("listening", flush=True)
        held = [listener.accept()[0] for _ in range(count)]
        print("ready", flush=True)
    else:
        held, events = [socket.socket() for _ in range(count)], select.epoll()
        for each in held:
            each.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            each.connect((address, port))
            events.register(each, select.EPOLLIN | select.EPOLLONESHOT)
        print("ready", flush=True)
        while count:
            ended = len(events.poll(maxevents=count))
            print(time.monotonic_ns(), ended, flush=True)
            count -= ended
            time.sleep(0.001)
        print("done", flush=True)
    signal.pause()
    """
}
