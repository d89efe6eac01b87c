// The pattern `visitors` of `Load`: clients of the hosts' web servers, of which some connect during a fault.

import Testbed

extension Load {
  /// How many visitors connect before the fault, and how many during it.
  static let visitors: (early: Int, late: Int) = (10, 20)

  /// Half of the connections ask four times a second, and the others stay idle. All ask once more after SIGUSR1, and have
  /// no timeout. SIGUSR2 marks the start of the fault, over whose length the late ones are spread.
  static let visitorsProgram: String = """
    EARLY, LATE, address, length = \(visitors.early), \(visitors.late), arguments[0], float(arguments[1]) / 1000
    stopping, printing, threads = threading.Event(), threading.Lock(), []
    def ask(link: socket.socket) -> str:
        link.sendall(b"GET / HTTP/1.1\\r\\nHost: lab\\r\\n\\r\\n")
        answer = link.recv(4096)
        if not answer.startswith(b"HTTP/1.1 200"): raise ConnectionError("wrong bytes" if answer else "closed early")
        return answer.split()[-1].decode()
    def connect() -> socket.socket:
        link = socket.create_connection((address, \(Service.port)))
        host = ask(link)
        with printing: print("served by", host, flush=True)
        return link
    def visit(kind: str, number: int, link: socket.socket | None) -> None:
        fate = "finished"
        try:
            link = link or connect()
            while not stopping.wait(None if number % 2 else 0.25): ask(link)
            ask(link)
        except OSError as error: fate = error.strerror or str(error)
        with printing: report(address, kind, fate)
    def begin(kind: str, number: int, link: socket.socket | None = None) -> None:
        threads.append(threading.Thread(target=visit, args=(kind, number, link)))
        threads[-1].start()
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGUSR2])
    for number in range(EARLY): begin("\(Kind.keepAlive.rawValue)", number, connect())
    print("ready", flush=True)
    signal.sigwait([signal.SIGUSR2])
    onset = time.monotonic()
    for number in range(LATE):
        time.sleep(max(onset + length * number / LATE - time.monotonic(), 0))
        begin("\(Kind.late.rawValue)", number)
    signal.sigwait([signal.SIGUSR1])
    stopping.set()
    for thread in threads: thread.join()
    print("done", flush=True)
    """
}
