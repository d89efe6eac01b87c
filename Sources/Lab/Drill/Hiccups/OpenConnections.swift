// Connections that stay open for as long as a run lasts, and check every byte. None has a timeout, so only a reset breaks one.

import Base
import Glibc
import Testbed

/// Clients that wait, download and chat with each VIP, and a server on each host.
package struct OpenConnections {
  package enum Kind: String, CaseIterable, Sendable {
    /// Waits for an answer that comes only at the end of the run.
    case waiting
    /// Receives data every 50 ms, and sends only acknowledgements.
    case downloading
    /// Sends a request every 50 ms.
    case chatting
  }

  /// The end of one connection, as its client saw it.
  package struct End: Hashable, Sendable {
    package let address: String
    package let kind: Kind
    package let time: Instant
    /// Why the connection broke; nil if the client got all its bytes.
    package let failure: String?
  }

  private let addresses: [String]
  private let servers: [ChildProcess]
  private let client: ChildProcess

  /// How many connections of each kind go to each VIP.
  package static let perKind: Int = 20
  package static let perAddress: Int = perKind * Kind.allCases.count

  /// Opens the connections. After a failure, tearing down the lab ends the processes that have started.
  ///
  /// - Parameter turns: The connections take so many turns, which divides their pace and the processor time.
  package init(to addresses: [String], turns: Int = 1, in lab: Lab) throws(DrillError) {
    guard Tool.find("python3") != nil else { throw DrillError("find", "python3", "not installed") }
    func start(_ role: String, in namespace: String, directory: String) throws(DrillError) -> ChildProcess {
      let log: String = "\(directory)/open-\(role).log"
      try Files.write("", to: log)
      let command: [String] = ["python3", "-c", Self.program, role, "\(Self.perKind)", "\(turns)"] + addresses
      return try ChildProcess(command, in: namespace, logPath: log, workspace: lab.workspace)
    }
    self.addresses = addresses
    servers = try lab.hosts.map { (host: Host) throws(DrillError) in
      try start("server", in: host.namespace, directory: host.directory)
    }
    for server in servers { try Self.awaitReadiness(of: server) }
    client = try start("client", in: lab.clientNamespace, directory: lab.directory)
    try Self.awaitReadiness(of: client)
  }

  /// How many connections were opened.
  package var count: Int { Self.perAddress * addresses.count }

  /// The connections that have ended so far.
  package var ends: [End] {
    Self.lines(of: client).compactMap { (line: Substring) -> End? in
      let words: [String] = line.split(separator: " ", maxSplits: 3).map(String.init)
      guard words.count == 4, let kind = Kind(rawValue: words[1]), let time = Int64(words[2]) else { return nil }
      let failure: String? = words[3] == "finished" ? nil : words[3]
      return End(address: words[0], kind: kind, time: Instant(nanoseconds: time), failure: failure)
    }
  }

  /// The processes of a host's server.
  func server(on host: Host) -> [ProcessIdentity] { servers[host.number].family }

  /// Has the servers send their last bytes, and waits for the clients. A connection that hangs is missing from the result.
  package func finish() -> [End] {
    for server in servers { server.signal(SIGUSR1) }
    // After an interruption of 3 s, TCP's next retransmission is 3 s away.
    _ = MonotonicClock.wait(atMost: .seconds(8), every: .milliseconds(50)) { ends.count == count }
    return ends
  }

  /// Ends clients and servers.
  package func end() {
    for process in [client] + servers { process.end() }
  }

  private static func lines(of process: ChildProcess) -> [Substring] {
    (Files.text(of: process.logPath) ?? "").split(separator: "\n", omittingEmptySubsequences: false).dropLast()
  }

  private static func awaitReadiness(of process: ChildProcess) throws(DrillError) {
    _ = MonotonicClock.wait(atMost: .seconds(30), every: .milliseconds(20)) { !lines(of: process).isEmpty }
    guard lines(of: process).first == "ready" else {
      throw DrillError("open", "lasting connections", lines(of: process).suffix(3).joined(separator: "\n"))
    }
  }

  /// A client's first byte names its kind, and each further one is a request. The server sends numbered blocks that name the
  /// client's port: one at once, then as the kind demands, and a marked last one after SIGUSR1.
  private static let program: String = """
    import select, signal, socket, sys, time
    role, count, turns, addresses = sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4:]
    PORT, SIZE, PACE = 691, 256, 0.05
    events, peers, finishing = select.epoll(), {}, []
    def block(port: int, number: int, is_last: bool) -> bytes:
        return (b"%d %d %d;" % (port, number, is_last) * SIZE)[:SIZE]
    class Peer:
        def __init__(self, link: socket.socket, port: int, kind: str = "", address: str = "") -> None:
            self.link, self.port, self.kind, self.address = link, port, kind, address
            self.number, self.buffer, self.is_idle, self.is_done = 0, b"", False, False
            link.setblocking(False)
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            events.register(link, select.EPOLLIN)
            peers[link.fileno()] = self
        def attempt(self, step) -> None:
            try: step()
            except BlockingIOError: pass
            except OSError as error: self.end(error.strerror or str(error))
        def receive(self) -> bytes:
            data = self.link.recv(65536)
            if not data: raise OSError("closed early")
            return data
        def end(self, fate: str) -> None:
            peers.pop(self.link.fileno()).link.close()
            if self.address: print(self.address, self.kind, time.monotonic_ns(), fate, flush=True)
    class Server(Peer):
        def read(self) -> None:
            request = self.receive()
            self.kind = self.kind or request[:1].decode()
            self.answer()
        def tick(self) -> None:
            if self.buffer: self.flush()
            elif self.kind == "d" or self.kind == "w" and finishing: self.answer()
        def answer(self) -> None:
            if self.is_done: return
            self.is_done = bool(finishing)
            self.buffer += block(self.port, self.number, self.is_done)
            self.number += 1
            self.flush()
        def flush(self) -> None: self.buffer = self.buffer[self.link.send(self.buffer):]
    class Client(Peer):
        def read(self) -> None:
            self.buffer += self.receive()
            while len(self.buffer) >= SIZE:
                got, self.buffer = self.buffer[:SIZE], self.buffer[SIZE:]
                if got != block(self.port, self.number, False):
                    return self.end("finished" if got == block(self.port, self.number, True) else "wrong bytes")
                self.number, self.is_idle = self.number + 1, True
        def tick(self) -> None:
            if self.kind == "chatting" and self.is_idle: self.is_idle = not self.link.send(b"?")
    if role == "server":
        signal.signal(signal.SIGUSR1, lambda *_: finishing.append(True))
        listener = socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True, backlog=1024)
        events.register(listener, select.EPOLLIN)
    else:
        for address in addresses:
            for kind in ("waiting", "downloading", "chatting") * count:
                link = socket.create_connection((address, PORT), timeout=10)
                link.send(kind[:1].encode())
                link.recv(1, socket.MSG_PEEK)
                Client(link, link.getsockname()[1], kind, address)
    print("ready", flush=True)
    due, turn = time.monotonic(), 0
    while True:
        for number, _ in events.poll(max(due - time.monotonic(), 0)):
            if number in peers: peers[number].attempt(peers[number].read)
            else:
                link, source = listener.accept()
                Server(link, source[1])
        if time.monotonic() >= due:
            for peer in list(peers.values())[turn::turns]: peer.attempt(peer.tick)
            due, turn = time.monotonic() + PACE, (turn + 1) % turns
        # Each wakeup then serves many connections.
        time.sleep(0.002)
    """
}

extension [OpenConnections.End] {
  /// How many clients got all their bytes.
  package var finished: Int { count { $0.failure == nil } }

  /// What became of so many connections, in a few words.
  package func summary(of opened: Int) -> String {
    let broken: [String] = OpenConnections.Kind.allCases.compactMap { kind in
      let failures: [String] = filter { $0.kind == kind }.compactMap(\.failure)
      return failures.first.map { "\(failures.count) \(kind.rawValue): \($0)" }
    }
    let rest: [String] = broken + (count < opened ? ["\(opened - count) hung"] : [])
    return "\(finished) of \(opened) finished" + (rest.isEmpty ? "" : " (\(rest.joined(separator: ", ")))")
  }
}
