// The gate's errors, distinguished by what the caller must do: continue without a gate, give up the addresses,
// reinstall the gate, or report the error.

import CNetlink
import Glibc
import System

/// The reason why an operation on the gate failed.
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
  /// The lease had already expired or been ended. Nothing was changed, so the gate stays closed.
  case expired(Operation)
  /// The gate's tables, or parts of them, are gone: never installed, or removed by another program, `nft flush ruleset`
  /// for instance. Nothing was changed. The addresses may be unguarded until the gate is restored.
  case notInstalled(Operation)
  /// Anything else that the kernel refused. Nothing was changed.
  case refused(Operation, Errno)

  /// The kernel modules that a gate needs.
  package static let modules = "nf_tables nft_fib_ipv4 nft_fib_ipv6"

  /// A message such as `renew lease gate: the lease had ended already`.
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
  /// Classifies the kernel's refusal of a transaction. The kernel returns ENOENT for a missing table, set or element
  /// alike. If only deletions failed, the lease has expired, because a missing table or set also fails the addition
  /// that follows.
  init(_ refusal: NetfilterRefusal, _ operation: Operation) {
    let deletion = Int32(NFNL_SUBSYS_NFTABLES) << 8 | Int32(NFT_MSG_DELSETELEM.rawValue)
    let failures = [refusal.first] + refusal.others
    // Installing needs no existing table, so these errors mean that the kernel lacks a feature.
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
