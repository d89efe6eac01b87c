// Clients that behave as programs do: they wait for TCP's retransmissions, and give up only after seconds.

import Base
import Glibc
import Testbed

/// A steady mix of TCP connections to a VIP, with a server on each host: single requests, keep-alive, long waits for an answer,
/// and single requests from the same few source ports.
package struct Traffic {
  package struct Outcome: Hashable, Sendable {
    package let finished: Int
    /// Reset, refused or closed early.
    package let broken: Int
    /// Without an answer until the client gave up.
    package let hung: Int
    /// How many had to repeat their SYN.
    package let lostSYNs: Int
    /// The longest that a handshake took.
    package let slowestHandshake: Duration
    /// The first few failures, each with its kind of client.
    package let failures: [String]

    /// Whether no client noticed anything.
    package var isFlawless: Bool { finished > 0 && broken + hung + lostSYNs == 0 }

    /// The figures in a few words.
    package var summary: String {
      "\(finished) finished, \(broken) broken, \(hung) hung; \(lostSYNs) lost a SYN, slowest new \(slowestHandshake.readable)"
    }
  }

  private let servers: [ChildProcess]
  private let client: ChildProcess

  /// Starts servers and clients. After a failure, tearing down the lab ends those that have started.
  package init(to address: String = Lab.virtualAddress, in lab: Lab) throws(DrillError) {
    func start(_ role: String, in namespace: String, directory: String) throws(DrillError) -> ChildProcess {
      let log: String = "\(directory)/traffic-\(role).log"
      try Files.write("", to: log)
      let command: [String] = ["python3", "-c", Self.program, role, address]
      return try ChildProcess(command, in: namespace, logPath: log, workspace: lab.workspace)
    }
    servers = try lab.hosts.map { (host: Host) throws(DrillError) in
      try start("server", in: host.namespace, directory: host.directory)
    }
    for server in servers { _ = try Self.line(startingWith: "ready", from: server) }
    client = try start("client", in: lab.clientNamespace, directory: lab.directory)
    _ = try Self.line(startingWith: "ready", from: client)
  }

  /// Opens no more connections, waits for the open ones, and ends the processes.
  package func finish() throws(DrillError) -> Outcome {
    defer { for process in servers + [client] { process.end() } }
    client.signal(SIGTERM)
    let line: Substring = try Self.line(startingWith: "total", from: client)
    let numbers: [Int] = line.split(separator: " ").compactMap { Int($0) }
    guard numbers.count == 5 else { throw DrillError("read", client.logPath, "unexpected line: \(line)") }
    return Outcome(
      finished: numbers[0],
      broken: numbers[1],
      hung: numbers[2],
      lostSYNs: numbers[3],
      slowestHandshake: .nanoseconds(numbers[4]),
      failures: Self.lines(of: client).filter { $0.hasPrefix("failed") }.prefix(10).map(String.init)
    )
  }

  private static func lines(of process: ChildProcess) -> [Substring] {
    (Files.text(of: process.logPath) ?? "").split(separator: "\n", omittingEmptySubsequences: false).dropLast()
  }

  private static func line(startingWith word: String, from process: ChildProcess) throws(DrillError) -> Substring {
    func find() -> Substring? { lines(of: process).first { $0.hasPrefix(word) } }
    _ = MonotonicClock.wait(atMost: .seconds(30), every: .milliseconds(20)) { find() != nil || !process.isRunning }
    guard let line = find() else {
      throw DrillError(
        "run",
        "the traffic",
        "no \"\(word)\" in: " + lines(of: process).suffix(3).joined(separator: "\n")
      )
    }
    return line
  }

  /// A request is one byte: the hundredths of a second until its answer, or 255 for an answer at once, after which the server
  /// closes. That leaves the client without TIME_WAIT, so that it can use its port again.
  private static let program: String = """
    import errno, heapq, itertools, random, select, signal, socket, struct, sys, threading, time
    role, address, PORT, LAST, TIMEOUT = sys.argv[1], sys.argv[2], 690, 255, 3
    def serve():
        listener = socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True, backlog=1024)
        events, held, due, order = select.epoll(), {}, [], itertools.count()
        events.register(listener, select.EPOLLIN)
        print("ready", flush=True)
        while True:
            for number, _ in events.poll(max(due[0][0] - time.monotonic(), 0) if due else -1):
                if number == listener.fileno():
                    peer = listener.accept()[0]
                    held[peer.fileno()] = peer
                    events.register(peer, select.EPOLLIN)
                    continue
                try:
                    request = held[number].recv(1)
                    if request == bytes([LAST]): held[number].send(b".")
                except OSError: request = b""
                if request in (b"", bytes([LAST])): held.pop(number).close()
                else: heapq.heappush(due, (time.monotonic() + request[0] / 100, next(order), held[number]))
            while due and due[0][0] <= time.monotonic():
                try: heapq.heappop(due)[2].send(b".")
                except OSError: pass
    def ask(peer, request):
        peer.send(bytes([request]))
        if not peer.recv(1): raise ConnectionError("closed early")
    def short(peer): ask(peer, 0)
    def long(peer): ask(peer, random.randrange(50, 150))
    def keep_alive(peer):
        for _ in range(random.randrange(2, 20)):
            ask(peer, 0)
            time.sleep(0.05)
    def reused(peer):
        ask(peer, LAST)
        peer.recv(1)
    def connect(talk, port):
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as peer:
            peer.settimeout(TIMEOUT)
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            if port: peer.bind(("", port))
            began = time.monotonic_ns()
            try: peer.connect((address, PORT))
            finally:
                # tcpi_total_retrans
                repeats = struct.unpack_from("I", peer.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 104), 100)[0]
                handshakes.append((time.monotonic_ns() - began, repeats > 0))
            talk(peer)
    def repeat(talk, pause, port):
        while not stopping.wait(random.uniform(0, 2 * pause)):
            try:
                connect(talk, port)
                fates.append("finished")
            except OSError as error:
                # The port's previous connection is still closing.
                if port and error.errno == errno.EADDRNOTAVAIL: continue
                fates.append("hung" if isinstance(error, socket.timeout) else "broken")
                sys.stdout.write(f"failed at {time.time():.3f}: {talk.__name__}: {error}\\n")
    if role == "server": serve()
    stopping, fates, handshakes = threading.Event(), [], []
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    plans = [(short, 0.008, 0)] * 4 + [(keep_alive, 0.05, 0), (long, 0.05, 0)] * 20 + [(reused, 0.03, 900 + n) for n in range(4)]
    threads = [threading.Thread(target=repeat, args=plan) for plan in plans]
    print("ready", flush=True)
    for thread in threads: thread.start()
    signal.sigwait([signal.SIGTERM])
    stopping.set()
    for thread in threads: thread.join()
    counts = [fates.count(fate) for fate in ("finished", "broken", "hung")]
    print("total", *counts, sum(lost for _, lost in handshakes), max(handshakes, default=(0,))[0], flush=True)
    """
}
