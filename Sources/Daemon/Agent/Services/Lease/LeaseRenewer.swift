// A renewal is a few packets on `lo` where that works, and a transaction of nf_tables where it does not. Transactions
// are as safe, but each is written to the audit log, restarts `nft list ruleset`, and waits while another program loads
// its rules.

import Base
import Glibc
import Journal
import LinuxNetwork
import System

/// Chooses how each renewal reaches the kernel, and reports when packets do not work. Used on the heartbeat loop only.
final class LeaseRenewer {
  /// Why every renewal is a transaction; nil while packets work.
  private(set) var problem: String?
  private let journal: JournalService
  private var misses: Int = 0
  private var nextAttempt = Instant(nanoseconds: .min)

  /// This many consecutive missed renewal packets are a fault. A busy kernel may delay a single one.
  private static let mostMisses: Int = 3
  /// How long no packets are tried after a fault: each miss costs a second transaction.
  private static let pause: Duration = .seconds(10)

  init(_ journal: JournalService) {
    self.journal = journal
  }

  /// Installs the gate, leaving out the rules for renewal by packets if they cannot be used.
  ///
  /// - Returns: The addresses and settings that were actually installed.
  /// - Throws: As `LeaseGate.install`.
  func install(_ gate: LeaseGate, around addresses: GuardedAddresses) throws(LeaseGateError) -> GuardedAddresses {
    var cause: String? = gate.packetProblem.map { "open a packet socket: \($0)" }
    if gate.sendsPackets {
      do throws(LeaseGateError) {
        try gate.install(addresses)
        return addresses
      } catch {
        cause = Self.cause(ofRefusedRules: error)
      }
    }
    var plain: GuardedAddresses = addresses
    plain.timeouts = nil
    try gate.install(plain)
    if let cause { fallBack(because: cause) }
    return plain
  }

  /// Explains why the kernel refused the gate's rules for renewal by packets.
  static func cause(ofRefusedRules error: LeaseGateError) -> String {
    guard case .refused(_, let cause) = error else { return "install the rules for packets: \(error)" }
    // ENOENT means an unknown expression. The error's own detail would name modules that are known to be present.
    if cause.code == ENOENT { return "the kernel refuses the rules for packets, which need the module nft_objref" }
    return "the kernel refuses the rules for packets: \(Errno(code: cause.code))"
  }

  /// Renews a lease for at most `time`, by packets if possible and by an nf_tables transaction otherwise.
  ///
  /// - Throws: As `LeaseGate.renew`.
  func renew(_ kind: LeaseKind, of gate: LeaseGate, for time: Duration) throws(LeaseGateError) {
    var outcome: PacketRenewal = .notSent
    if problem == nil || BootClock.now >= nextAttempt {
      outcome = try gate.renewByPackets(kind, within: time)
    }
    guard outcome != .renewed else { return noteSuccess() }
    try gate.renew(kind, for: time)
    // The transaction succeeded, so the lease was still valid and the renewal packets are at fault.
    guard case .missed(let cause) = outcome else { return }
    misses += 1
    if misses >= Self.mostMisses { fallBack(because: cause) }
  }

  private func fallBack(because cause: String) {
    if problem == nil {
      journal.warn(
        "the lease is renewed by nf_tables transactions, which fill the audit log and wait for other programs' rules: "
          + "\(cause); packets need CAP_NET_RAW, lo up and unfiltered, and for IPv6 addresses IPv6 on lo"
      )
    }
    (problem, nextAttempt) = (cause, BootClock.now + Self.pause)
  }

  private func noteSuccess() {
    if problem != nil { journal.inform("the lease is renewed by packets again") }
    (problem, misses) = (nil, 0)
  }
}
