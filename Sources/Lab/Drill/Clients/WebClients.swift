// The pattern `web` of `Load`: what its clients ask of nginx, and their program.

import Testbed

/// A path that the clients request.
package enum WebRequest: String, Sendable {
  /// A download at 2 KiB/s that outlasts the run.
  case long = "/slow/large"
  /// A small page, which waits for its turn as behind a busy application.
  case short = "/short"
  /// A download as fast as the network allows.
  case bulk = "/large"

  /// How many short requests nginx answers in a second.
  static let shortRate: Int = 64

  /// Writes the files into the directory of an nginx, and returns the directives that serve them.
  static func prepare(in directory: String) throws(DrillError) -> Server.NginxAdditions {
    try Files.makeDirectory(directory)
    try Files.write("$", to: directory + short.rawValue)
    try Tool.run(["truncate", "--size", "100G", directory + bulk.rawValue])
    return (
      http: "limit_req_zone $server_port zone=turns:1m rate=\(shortRate)r/s;",
      server: """
      location = \(short.rawValue) { root \(directory); limit_req zone=turns burst=4096; }
      location = \(bulk.rawValue) { root \(directory); }
      """
    )
  }
}

extension Load {
  /// What the clients of the pattern `web` have seen so far.
  struct WebLog {
    /// For each second, the most connections that were served at once, and how many were turned away or kept waiting.
    let seconds: [(served: Int, shutOut: Int)]
    /// How many connections the service has begun to answer.
    let served: Int
    /// How many of those were reset or closed early.
    let broken: Int
    /// How many clients have closed their connection after `leave`.
    let left: Int
    /// How many connections are open. After `finish`, these hang.
    let open: Int
  }

  /// How long the clients of the pattern `web` take to leave.
  static let leavingSeconds: Int = 20

  /// Each connection asks for the first page and, pipelined, for its path. The first answer shows that the service has
  /// accepted it. After SIGUSR1 a connection ends with the next bytes that arrive, so only those remain that hang.
  static let webProgram: String = """
    address, path, count, LEAVING = arguments[0], arguments[1], int(arguments[2]), \(leavingSeconds)
    REQUEST = f"GET / HTTP/1.1\\r\\nHost: lab\\r\\n\\r\\nGET {path} HTTP/1.1\\r\\nHost: lab\\r\\n\\r\\n".encode()
    events, links, asked, serving, leaving = select.epoll(), {}, {}, set(), []
    # Bulk downloads begin at once. Near its limit, nginx would close a burst of connections before their requests arrive.
    due = [time.monotonic() + (0 if path == "\(WebRequest.bulk.rawValue)" else n / count) for n in range(count)]
    served = broken = left = peak = refused = 0
    def leave(*_):
        leaving.extend((time.monotonic() + LEAVING * n / len(serving), links[each]) for n, each in enumerate(serving))
    def connect():
        link = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        link.connect_ex((address, \(Service.port)))
        links[link.fileno()] = link
        events.register(link, select.EPOLLOUT)
    def close(number, pause):
        serving.discard(number)
        asked.pop(number, None)
        links.pop(number).close()
        heapq.heappush(due, now + pause)
    def advance(number):
        global served
        if number not in asked:
            links[number].send(REQUEST)
            asked[number] = now
            return events.modify(number, select.EPOLLIN)
        data = links[number].recv(65536)
        if not data or b"HTTP/1.1 4" in data or b"HTTP/1.1 5" in data: raise ConnectionError
        served += number not in serving
        serving.add(number)
        if finishing or data.endswith(b"$"): close(number, 0)
    signal.signal(signal.SIGUSR2, leave)
    print("ready", flush=True)
    second = time.monotonic() + 1
    while True:
        now = time.monotonic()
        while due and due[0] <= now and not finishing:
            heapq.heappop(due)
            connect()
        for number, _ in events.poll(0.1):
            try: advance(number)
            except OSError:
                broken += number in serving
                refused += number not in serving
                close(number, random.uniform(0.5, 2.5))
        peak = max(peak, len(serving))
        while leaving and leaving[0][0] <= now:
            if (number := leaving.pop(0)[1].fileno()) in links:
                left += 1
                close(number, 1)
        if now >= second:
            waiting = sum(number not in serving and now - since > 0.5 for number, since in asked.items())
            print("second", peak, refused + waiting, served, broken, left, len(asked), flush=True)
            second, peak, refused = second + 1, 0, 0
            if finishing and not asked: break
        # Each wakeup then serves many connections.
        time.sleep(0.01)
    print("done", flush=True)
    signal.pause()
    """
}
