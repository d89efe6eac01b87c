// A client may ask again for a program only if it is certain that the helper has not started it.

import Glibc
import System
import Testing

@Suite("Requests without an answer")
struct UnreadRequestTests {
  enum Conduct: CaseIterable, Sendable { case closesAtOnce, closesUnread, neverReads, readsAndCloses, readsAndHangs }

  @Test(arguments: Conduct.allCases)
  func `only a request that the helper has not read counts as not started`(conduct: Conduct) throws {
    var ends: [Int32] = [-1, -1]
    let result: Int32 = socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends)
    try #require(result == 0)
    let client = HelperConnection(owning: ends[0])
    let helper: Int32 = ends[1]
    var patience = timeval(tv_sec: 2, tv_usec: 0)
    setsockopt(client.number, SOL_SOCKET, SO_RCVTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
    let reads: Bool = conduct == .readsAndCloses || conduct == .readsAndHangs
    if conduct == .closesAtOnce {
      close(helper)
    } else {
      SideThread.insist {
        let connection = HelperConnection(owning: helper)
        var look = pollfd(fd: helper, events: Int16(POLLIN), revents: 0)
        _ = poll(&look, 1, 10_000)
        if reads { _ = connection.receiveBytes() }
        // Until the client hangs up.
        look.events = 0
        if conduct == .neverReads || conduct == .readsAndHangs { _ = poll(&look, 1, 10_000) }
        withExtendedLifetime(connection) {}
      }
    }
    let error = #expect(throws: Errno.self) {
      try client.askToRun(.run(arguments: ["/bin/true"], user: "root", variables: []), [])
    }
    #expect(error?.isNotStarted == !reads)
  }
}
