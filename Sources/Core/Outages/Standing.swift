// The holder and the open outage of one group, as the ledger of outages records them.

import Base
import Health

extension OutageLedger {
  enum Holder: Equatable {
    case unknown, nobody
    case here(since: Instant)
    case node(String)
    /// This node has let go on purpose.
    case released(at: Instant)
  }

  /// The probe that keeps a master's outage going.
  enum Culprit {
    case failingHere(name: String)
    case failingForPeers(ProbeSpecification)
  }

  struct Standing {
    var holder: Holder = .unknown
    var outage: (since: Instant, cause: OutageCause)?
    var culprit: Culprit?
    /// Whether this master has reported that the outage goes on.
    var isAnnounced: Bool = false
    /// Whether another master has served all along, so that this node's release is no outage.
    var wasCutOff: Bool = false
    /// Whether this node began an outage by letting go without a successor, and has seen no other master since.
    var hasLapsed: Bool = false
    /// The outage that the present master ended, if it was not heard when that began.
    var witnessed: (since: Instant, until: Instant, cause: OutageCause)?

    mutating func begin(at time: Instant, _ cause: OutageCause) { outage = outage ?? (time, cause) }
  }
}
