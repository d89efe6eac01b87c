// Where packets cannot renew the lease, each heartbeat is an nf_tables transaction, which auditd logs.

import Glibc
import System

/// Tells whether this host's audit log will be flooded.
package struct AuditCheck {
  /// The rules that auditd loads at its start; nil where they cannot be read.
  package var rules: String?
  package var isLoopbackUp: Bool
  package var hasLoopbackIPv6: Bool

  package init(rules: String?, isLoopbackUp: Bool, hasLoopbackIPv6: Bool) {
    (self.rules, self.isLoopbackUp, self.hasLoopbackIPv6) = (rules, isLoopbackUp, hasLoopbackIPv6)
  }

  /// Asks this host.
  init() {
    let flags: Substring? = Self.text(of: "/sys/class/net/lo/flags")?.dropFirst(2).prefix { $0.isHexDigit }
    self.init(
      rules: Self.text(of: "/etc/audit/audit.rules"),
      isLoopbackUp: (flags.flatMap { Int($0, radix: 16) } ?? Int(IFF_UP)) & Int(IFF_UP) != 0,
      hasLoopbackIPv6: Self.text(of: "/proc/sys/net/ipv6/conf/lo/disable_ipv6")?.hasPrefix("0") ?? false
    )
  }

  /// Why renewals will be transactions that are logged; nil when they will not.
  ///
  /// - Parameters:
  ///   - needsIPv6: Whether there are IPv6 addresses or a virtual MAC address.
  ///   - lease: How long this node's lease lasts.
  ///   - etcdLease: How long a vote of etcd lasts, if that is the arbiter.
  package func cause(needsIPv6: Bool, lease: Duration, etcdLease: Duration?) -> String? {
    let lines: [Substring] = (rules ?? "").split(separator: "\n").filter { !$0.hasPrefix("#") }
    guard !lines.contains(where: { $0.contains("exclude") && $0.contains("msgtype=NETFILTER_CFG") }) else { return nil }
    if !isLoopbackUp { return "`lo` is down" }
    if needsIPv6, !hasLoopbackIPv6 { return "IPv6 is disabled on `lo`" }
    // etcd's lease is renewed after a quarter of its time, and packets cover the last quarter of the node's.
    if let etcdLease, etcdLease < lease {
      return "etcd's `lease` is shorter than 1.75 heartbeat intervals or `heartbeat.timeout`"
    }
    return nil
  }

  private static func text(of path: String) -> String? {
    (try? FileContent(path: path, limit: 1 << 20)).map { String(decoding: $0.bytes, as: UTF8.self) }
  }
}
