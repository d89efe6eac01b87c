// The other end of a control socket with a script instead of a daemon: takes one connection, waits for a request line,
// and sends what it was told to send.

import Control
import Dispatch
import Glibc
import Testing

/// A directory of its own for one test's socket, removed at the end.
final class SocketDirectory: Sendable {
  let path: String

  init() throws {
    var template = Array("/tmp/baton-control-XXXXXX".utf8CString)
    path = try #require(mkdtemp(&template).map { String(cString: $0) })
  }

  deinit {
    unlink(socketPath)
    rmdir(path)
  }

  var socketPath: String { ControlSocket.path(in: path) }
}

/// A socket that is bound and listens, and answers as told.
final class FakeDaemon: Sendable {
  private let descriptor: Int32

  init(path: String, backlog: Int32 = 8) throws {
    descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    let descriptor = descriptor
    try #require(ControlSocket.withAddress(of: path) { bind(descriptor, $0, $1) } == 0)
    try #require(listen(descriptor, backlog) == 0)
  }

  deinit {
    close(descriptor)
  }

  /// Serves one connection: reads the request line, then sends each portion; hangs up unless told to stay.
  func serve(_ portions: [[UInt8]], hangUp: Bool = true, then next: @escaping @Sendable () -> Void = {}) {
    serve(answering: { _ in portions }, hangUp: hangUp) { _ in next() }
  }

  /// Answers one request after the other, up to the one that `isLast` accepts.
  func serve(until isLast: @escaping @Sendable (Command) -> Bool, _ answer: @escaping @Sendable (Command) -> Response) {
    let portions: @Sendable ([UInt8]) -> [[UInt8]] = { line in
      (try? [answer(Request(line: line).command).encoded()]) ?? []
    }
    serve(answering: portions, hangUp: true) { [self] line in
      if let request = try? Request(line: line), !isLast(request.command) { serve(until: isLast, answer) }
    }
  }

  private func serve(
    answering portions: @escaping @Sendable ([UInt8]) -> [[UInt8]],
    hangUp: Bool,
    then next: @escaping @Sendable ([UInt8]) -> Void
  ) {
    let descriptor = descriptor
    DispatchQueue.global().async {
      let peer = accept(descriptor, nil, nil)
      var byte: UInt8 = 0
      var line: [UInt8] = []
      while recv(peer, &byte, 1, 0) == 1, byte != UInt8(ascii: "\n") { line.append(byte) }
      for portion in portions(line) { _ = send(peer, portion, portion.count, Int32(MSG_NOSIGNAL)) }
      // Staying: wait for the other side to hang up, so that the descriptor is closed here in any case.
      if !hangUp { while recv(peer, &byte, 1, 0) > 0 {} }
      close(peer)
      next(line)
    }
  }
}
