/// `[USER@]HOST[:PORT]`, with an IPv6 address in brackets if a port follows, or an `ssh://` URI.
package struct SSHDestination {
  /// The destination as arguments of ssh, which takes a port only as an option or in a URI.
  let arguments: [String]

  /// Nil if the host is missing, or the port is not from 1 to 65535.
  package init?(_ text: String) {
    let start: String.Index = text.lastIndex(of: "@").map { text.index(after: $0) } ?? text.startIndex
    var host: Substring = text[start...]
    var options: [String] = []
    if !text.hasPrefix("ssh://") {
      if let colon = host.lastIndex(of: ":"), colon == host.firstIndex(of: ":") || host[..<colon].hasSuffix("]") {
        guard let port = UInt16(host[colon...].dropFirst()), port > 0 else { return nil }
        (host, options) = (host[..<colon], ["-p", "\(port)"])
      }
      if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
    }
    guard !host.isEmpty else { return nil }
    arguments = options + ["--", "\(text[..<start])\(host)"]
  }
}
