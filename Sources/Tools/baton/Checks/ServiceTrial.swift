// Sends one request to a service, so that `baton init` writes no probe that would fail on a healthy one: the port may
// speak TLS or the PROXY protocol, the first page may be forbidden, Redis may want a password.
//
// An answer does not show whether a proxy has fetched it from a backend, but the kernel's counters do. They count for the
// whole network namespace, so other traffic can make an answer of the service's own look relayed.

import Base
import Glibc
import Health
import System

/// One request to a service.
struct ServiceTrial {
  struct Reply {
    /// The beginning of the answer.
    var bytes: [UInt8] = []
    /// Why there is no answer; nil when there is one.
    var failure: String?
    /// Whether the host opened another connection or read another datagram meanwhile.
    var mayBeRelayed = false

    var text: String { String(decoding: bytes, as: UTF8.self) }

    /// The status, if the answer is HTTP.
    var status: Int? { text.hasPrefix("HTTP/1.") ? Int(text.dropFirst(9).prefix(3)) : nil }
  }

  let target: Target
  /// Empty where only the connection is tried.
  let request: [UInt8]
  let isUDP: Bool

  /// How long each step may take, in milliseconds. It is the default timeout of a probe.
  private static let timeout: Int32 = 1_000

  init(_ target: Target, sending request: [UInt8] = [], overUDP isUDP: Bool = false) {
    self.target = target
    self.request = request
    self.isUDP = isUDP
  }

  func run() -> Reply {
    let before: Int = traffic
    do throws(Errno) {
      let bytes: [UInt8] = try exchange()
      guard request.isEmpty || !bytes.isEmpty else { return Reply(failure: "\(ProbeOutcome.closed)") }
      // The trial itself opens one connection, or has two datagrams read.
      return Reply(bytes: bytes, mayBeRelayed: traffic - before > (isUDP ? 2 : 1))
    } catch {
      switch error.code {
      case ECONNREFUSED: return Reply(failure: "\(ProbeOutcome.refused)")
      case ETIMEDOUT: return Reply(failure: "no answer within a second")
      default: return Reply(failure: "\(error)")
      }
    }
  }

  /// A file of /proc/net, for the calling thread's network namespace.
  private static func table(_ name: String) -> String? {
    (try? FileContent(path: "/proc/thread-self/net/\(name)", limit: 16 << 20)).map {
      String(decoding: $0.bytes, as: UTF8.self)
    }
  }

  /// The number of TCP connections that the host has opened, or of datagrams that it has read (RFC 4022, RFC 4113).
  private var traffic: Int {
    func words(_ file: String, _ label: String) -> [Substring] {
      let rows = (Self.table(file) ?? "").split(separator: "\n")
      return rows.last { $0.hasPrefix(label) }?.split(whereSeparator: \.isWhitespace) ?? []
    }
    let counters: [Substring?] =
      isUDP
      ? [words("snmp", "Udp:").dropFirst().first, words("snmp6", "Udp6InDatagrams").last]
      : [words("snmp", "Tcp:").dropFirst(5).first]
    return counters.compactMap { $0.flatMap { Int($0) } }.reduce(0, +)
  }

  private func exchange() throws(Errno) -> [UInt8] {
    let (family, name): (Int32, SocketName?) =
      switch target {
      case .endpoint(let end): (end.address.family == .v4 ? AF_INET : AF_INET6, SocketName(end.address, port: end.port))
      case .socket(let path): (AF_UNIX, SocketName(path: path))
      }
    guard let name else { throw Errno(code: ENAMETOOLONG) }
    let socket = try OwnedDescriptor.socket(family: family, type: Int32((isUDP ? SOCK_DGRAM : SOCK_STREAM).rawValue))
    guard name.with({ connect(socket.number, $0, $1) }) == 0 || errno == EINPROGRESS else { throw .current }
    try wait(on: socket.number, for: POLLOUT)
    // A write reveals a failed connection, even if it has no bytes.
    guard send(socket.number, request, request.count, Int32(MSG_NOSIGNAL)) >= 0 else { throw .current }
    guard !request.isEmpty else { return [] }
    try wait(on: socket.number, for: POLLIN)
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count: Int = recv(socket.number, &bytes, bytes.count, 0)
    guard count >= 0 else { throw .current }
    return Array(bytes.prefix(count))
  }

  private func wait(on socket: Int32, for event: Int32) throws(Errno) {
    var watched = pollfd(fd: socket, events: Int16(event), revents: 0)
    guard poll(&watched, 1, Self.timeout) > 0 else { throw Errno(code: ETIMEDOUT) }
  }
}
