// The ways in which the lease gate can fail, told apart by what the caller must do: go on without a gate, give up the
// addresses, put the gate up again, or report.

import CNetlink
import Glibc
import System

/// Why the gate could not do what it was asked for.
package enum LeaseGateError: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Operation: String, Hashable, Sendable {
    case install
    case update
    case restore
    case begin
    case open
    case renew
    case drain
    case close
    case end
    case remove
    case list
  }

  /// The kernel has no nf_tables, or does not let this process use it (CAP_NET_ADMIN): there can be no gate here.
  case unavailable(Errno)
  /// It came too late: the time of the lease was up, or it was ended. Nothing was changed: what had closed stayed closed.
  case expired(Operation)
  /// The gate's tables, or parts of them, are gone: never installed, or removed by another program, `nft flush ruleset`
  /// for instance. Nothing was changed. The addresses may be unguarded until the gate is restored.
  case notInstalled(Operation)
  /// Anything else that the kernel refused. Nothing was changed.
  case refused(Operation, Errno)

  /// The kernel modules that a gate needs.
  package static let modules = "nf_tables nft_fib_ipv4 nft_fib_ipv6"

  /// `renew lease gate: the lease had ended already`
  package var description: String {
    switch self {
    case .unavailable(let cause): "open nf_tables: \(cause)"
    case .expired(let operation): "\(operation.rawValue) lease gate: the lease had ended already"
    case .notInstalled(let operation): "\(operation.rawValue) lease gate: its nf_tables tables are gone"
    case .refused(let operation, let cause): "\(operation.rawValue) lease gate: \(cause)"
    }
  }
}

extension LeaseGateError {
  /// What a refusal means. The kernel says ENOENT for a missing table, set and element alike; but where the table or the
  /// set is missing, the addition that follows each deletion fails as well.
  init(_ refusal: NetfilterRefusal, _ operation: Operation) {
    let deletion = Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(NFT_MSG_DELSETELEM.rawValue)
    let failures = [refusal.first] + refusal.others
    // Installing relies on no table, so what is missing then is missing in the kernel.
    if operation == .install, [ENOENT, EOPNOTSUPP, EAFNOSUPPORT].contains(refusal.first.cause.code) {
      let detail = "the kernel lacks one of the modules \(Self.modules), or nf_tables for ip, ip6 or arp"
      self = .refused(operation, Errno(code: refusal.first.cause.code, detail: detail))
    } else if let other = failures.first(where: { $0.cause.code != ENOENT }) {
      self = .refused(operation, other.cause)
    } else if failures.allSatisfy({ $0.type == deletion }) {
      self = .expired(operation)
    } else {
      self = .notInstalled(operation)
    }
  }
}
