// A program inherits no descriptor, also on a kernel without close_range(2).

import Glibc
import Synchronization
import System
import Testing

/// Has close_range(2) fail with ENOSYS for the calling thread and its children.
private func hideCloseRange() -> Bool {
  // prctl(2) is variadic, so Swift does not import it.
  typealias Control = @convention(c) (Int32, UInt, UInt, UInt, UInt) -> Int32
  let control = unsafeBitCast(dlsym(nil, "prctl"), to: Control.self)
  let (setNoNewPrivileges, setSeccomp, closeRange): (Int32, Int32, UInt64) = (38, 22, 436)
  // Each is a `struct sock_filter`: load the call's number, skip a line unless it is that call, fail, allow.
  let filter: [UInt64] = [0x20, closeRange << 32 | 0x0100_0015, 0x0005_0026_0000_0006, 0x7fff_0000_0000_0006]
  return filter.withUnsafeBytes { lines in
    [UInt(filter.count), UInt(bitPattern: lines.baseAddress)].withUnsafeBytes { program in
      control(setNoNewPrivileges, 1, 0, 0, 0) == 0
        && control(setSeccomp, 2, UInt(bitPattern: program.baseAddress), 0, 0) == 0
    }
  }
}

private final class Outcome: Sendable {
  let end = Mutex<CommandEnd?>(nil)
}

@Suite struct InheritanceTests {
  @Test(arguments: [false, true])
  func `a descriptor without close-on-exec does not reach a program`(isOldKernel: Bool) throws {
    let input = open("/dev/null", O_RDONLY | O_CLOEXEC)
    let stray = fcntl(input, F_DUPFD, 200)
    try #require(stray >= 200)
    defer { for descriptor in [input, stray] { close(descriptor) } }
    var ends: [Int32] = [-1, -1]
    try #require(pipe(&ends) == 0)
    defer { close(ends[0]) }
    let (outcome, done) = (Outcome(), ends[1])
    // The filter cannot be removed, so it gets a thread of its own.
    let isStarted = SideThread.start {
      defer { close(done) }
      guard !isOldKernel || hideCloseRange(), let identity = try? Identity(of: "\(getuid()):\(getgid())") else {
        return
      }
      let words = ["/bin/sh", "-c", "test -e /proc/self/fd/0 && ! test -e /proc/self/fd/\(stray)"]
      guard let child = try? Child(words, as: identity, variables: [], input: input) else { return }
      _ = child.waitStatus
      let end = child.collect()
      outcome.end.withLock { $0 = end }
    }
    try #require(isStarted)
    var byte: UInt8 = 0
    _ = read(ends[0], &byte, 1)
    #expect(outcome.end.withLock { $0 } == .exited(0))
  }
}
