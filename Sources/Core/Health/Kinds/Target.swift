import Base

/// The TCP endpoint or Unix socket that a probe connects to.
package enum Target: Codable, Hashable, Sendable {
  case endpoint(Endpoint)
  /// The path of a Unix domain socket, absolute, at most `longestPath` bytes (unix(7)).
  case socket(path: String)

  /// The longest path that fits into `sockaddr_un`, in bytes, without the zero at its end.
  package static let longestPath = 107

  /// Whether the target is a Unix socket.
  package var isLocal: Bool {
    if case .socket = self { true } else { false }
  }

  /// The IP address and port, or nil for a Unix socket.
  package var endpoint: Endpoint? {
    if case .endpoint(let endpoint) = self { endpoint } else { nil }
  }

  /// The IP address without the port, or `unix:PATH` for a Unix socket.
  package var host: String {
    switch self {
    case .endpoint(let endpoint): "\(endpoint.address)"
    case .socket: "\(self)"
    }
  }
}

extension Target: CustomStringConvertible {
  /// `192.0.2.1:80`, `[2001:db8::1]:80` or `unix:/run/service.sock`.
  package var description: String {
    switch self {
    case .endpoint(let endpoint): "\(endpoint)"
    case .socket(let path): "unix:\(path)"
    }
  }
}
