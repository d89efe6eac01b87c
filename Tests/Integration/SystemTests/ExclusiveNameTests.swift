// A name that only one process can hold, and how its holder is identified.

import Glibc
import Testing

@testable import System

// One at a time: the child that one test starts has the other's socket until it runs its program.
@Suite("Exclusive names", .serialized)
struct ExclusiveNameTests {
  @Test func `a name is taken once, says by whom, and is free again afterwards`() throws {
    let name = "baton-test-\(getpid())-\(UInt64.random(in: 0 ... .max))"
    #expect(ExclusiveName.trustedHolder(of: name) == nil)
    do {
      let own = try ExclusiveName(name)
      #expect(ExclusiveName.trustedHolder(of: name) == getpid())
      #expect(throws: Errno(code: EADDRINUSE)) { _ = try ExclusiveName(name) }
      // Asking again and again does not hurt.
      for _ in 0..<200 {
        #expect(ExclusiveName.trustedHolder(of: name) != nil && ExclusiveName.holder(of: name) != nil)
      }
      _ = consume own
    }
    #expect(ExclusiveName.trustedHolder(of: name) == nil)
    _ = try ExclusiveName(name)
  }

  /// A service that has this right and no other of root's is as much a rival as one that has them all. Anybody else may only bluff.
  @Test(.enabled(if: geteuid() == 0), .timeLimit(.minutes(2)), arguments: [true, false])
  func `another user's name counts if that one may change the network`(isEntitled: Bool) async throws {
    let name = "baton-test-\(getpid())-\(UInt64.random(in: 0 ... .max))"
    let right = isEntitled ? "+net_admin" : "-net_admin"
    let script =
      "import socket, time; s = socket.socket(socket.AF_UNIX); s.bind(b'\\0\(name)'); s.listen(8); time.sleep(60)"
    let holder = Invocation(
      arguments: ["/usr/bin/setpriv", "--reuid", "65534", "--inh-caps", right, "--ambient-caps", right]
        + ["/usr/bin/env", "python3", "-c", script],
      user: "0:0"
    )
    let running = RunningCommand.start(holder) { _ in }
    defer { running.stop() }
    // Only asked for: to try the name might take it at the moment at which the holder wants it.
    while ExclusiveName.holder(of: name) == nil { try await Task.sleep(for: .milliseconds(20)) }
    #expect((ExclusiveName.trustedHolder(of: name) != nil) == isEntitled)
  }
}
