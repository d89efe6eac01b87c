import Base

/// A TCP socket that listens on a host.
struct ListeningSocket: Hashable, Sendable {
  /// Nil for a wildcard socket of both families.
  let address: IPAddress?
  let port: UInt16
  /// The names of the processes that have it open. A socket of the kernel has none.
  let programs: [String]

  func serves(_ vip: IPAddress) -> Bool { address?.covers(vip) ?? true }
}

extension ListeningSocket {
  /// Reads a line of `ss -Hltnp`, such as `LISTEN 0 511 [::]:80 [::]:* users:(("nginx",pid=7,fd=6))`.
  init?(line: Substring) {
    let fields: [Substring] = line.split(separator: " ", maxSplits: 5)
    guard fields.count >= 5, fields[0] == "LISTEN", let colon = fields[3].lastIndex(of: ":"),
      let port = UInt16(fields[3][colon...].dropFirst())
    else { return nil }
    let host = String(fields[3][..<colon].prefix { $0 != "%" }.filter { !"[]".contains($0) })
    let address: IPAddress? = IPAddress(host)?.unmapped
    guard address != nil || host == "*" else { return nil }
    let parts: [Substring] = fields.dropFirst(5).flatMap { $0.split(separator: "\"", omittingEmptySubsequences: false) }
    let names: [String] = stride(from: 1, to: parts.count, by: 2).map { String(parts[$0]) }
    self.init(address: address, port: port, programs: names.uniqued())
  }
}
