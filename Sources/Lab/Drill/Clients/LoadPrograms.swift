// The Python programs of `Load`. Each runs as a server or as a client, and reports in the lines that `Load` reads.

extension Load {
  /// The start of every program. SIGUSR1 asks it to finish.
  static let prelude: String = """
    import errno, heapq, itertools, os, random, resource, select, signal, socket, struct, sys, threading, time
    role, arguments, finishing = sys.argv[1], sys.argv[2:], []
    signal.signal(signal.SIGUSR1, lambda *_: finishing.append(True))
    def listen(port):
        listener = socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True, backlog=1024)
        print("listening\\nready", flush=True)
        return listener
    def report(address, kind, fate, count=1, moment=None):
        print("end", moment or time.monotonic_ns(), count, address, kind, fate, flush=True)

    """

  /// The client reports at most once a millisecond. Neither side exits, because freeing its sockets would take CPU time
  /// from the measurement.
  static let idleProgram: String = """
    address, port, count = arguments[0], int(arguments[1]), int(arguments[2])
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
            report(address, "waiting", "reset", ended)
            count -= ended
            time.sleep(0.001)
        print("done", flush=True)
    signal.pause()
    """

  /// A request is one byte: the hundredths of a second until its answer, or 255 for an answer at once, after which the server
  /// closes. That leaves the client without TIME_WAIT, so that it can use its port again.
  static let mixedProgram: String = """
    address, PORT, LAST, TIMEOUT = arguments[0], 690, 255, 3
    def serve():
        listener = listen(PORT)
        events, held, due, order = select.epoll(), {}, [], itertools.count()
        events.register(listener, select.EPOLLIN)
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
                fates.append((talk, "finished", time.monotonic_ns()))
            except OSError as error:
                # The port's previous connection is still closing.
                if port and error.errno == errno.EADDRNOTAVAIL: continue
                fates.append((talk, "hung" if isinstance(error, socket.timeout) else str(error), time.monotonic_ns()))
    if role == "server": serve()
    stopping, fates, handshakes = threading.Event(), [], []
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    plans = [(short, 0.008, 0)] * 4 + [(keep_alive, 0.05, 0), (long, 0.05, 0)] * 20 + [(reused, 0.03, 900 + n) for n in range(4)]
    threads = [threading.Thread(target=repeat, args=plan) for plan in plans]
    print("ready", flush=True)
    for thread in threads: thread.start()
    signal.sigwait([signal.SIGUSR1])
    stopping.set()
    for thread in threads: thread.join()
    for talk, fate, moment in fates: report(address, talk.__name__, fate, moment=moment)
    print("handshakes", sum(lost for _, lost in handshakes), max(handshakes, default=(0,))[0])
    print("done", flush=True)
    """

  /// A client's first byte names its kind, and each further one is a request. The server sends numbered blocks that name the
  /// client's port: one at once, then as the kind demands, and a marked last one after SIGUSR1.
  static let checkedProgram: String = """
    count, turns, addresses = int(arguments[0]), int(arguments[1]), arguments[2:]
    PORT, SIZE, PACE = 691, 256, 0.05
    events, peers = select.epoll(), {}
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
            if self.address: report(self.address, self.kind, fate)
            if self.address and not peers: print("done", flush=True)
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
    def restart(*_) -> None:
        # The new program keeps the pid and none of the sockets. A second signal must not kill it while it starts.
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        os.execv(sys.executable, sys.orig_argv)
    if role == "server":
        signal.signal(signal.SIGHUP, restart)
        listener = listen(PORT)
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
