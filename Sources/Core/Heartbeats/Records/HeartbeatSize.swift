// The encoded sizes of a heartbeat and its records, which decide how many records fit into a datagram. The Wire target
// encodes them, and its tests check these sizes.

import Base

extension Heartbeat {
  /// The longest datagram. Every link that carries IPv6 carries packets of 1280 bytes (RFC 8200, section 5), of which
  /// the headers of IPv6 and UDP take 48.
  package static let longest = 1280 - 48
  /// The longest datagram that every path carries. Every IPv4 host takes packets of 576 bytes (RFC 791, section 3.1),
  /// of which the headers of IPv4 and UDP take 28.
  package static let safeSize = 576 - 28
  /// The bytes of a heartbeat without records: the header and the MAC.
  package static let emptySize = 100 + 32
  /// The bytes of the block that names the arbiter.
  private static let arbiterSize: Int = 3 + 16

  /// The bytes that the node-wide blocks take, which are not available for group records.
  package var reservedSize: Int {
    (arbiter == nil ? 0 : Self.arbiterSize) + (host?.encodedSize ?? 0) + standingSize + savedIntervalSize
  }

  private var standingSize: Int { standing == nil ? 0 : FileStanding.encodedSize }
  private var savedIntervalSize: Int { savedInterval == nil ? 0 : 3 + 4 }

  /// The size of the encoded datagram in bytes.
  package var encodedSize: Int {
    let notes: Int = links.reduce(replacement?.encodedSize ?? 0) { $0 + $1.encodedSize }
    let added: Int = reachNotes.reduce(serverDrains.count * ServerDrainNote.encodedSize) { $0 + $1.encodedSize }
    return groups.reduce(Self.emptySize + reservedSize) { $0 + $1.encodedSize }
      + outages.reduce(notes) { $0 + $1.encodedSize } + added
  }

  /// Splits records into parts that each fit into a heartbeat of `limit` bytes. There is always at least one part,
  /// which may be empty. A record that exceeds the limit by itself gets its own part.
  package static func parts(of records: [GroupRecord], upTo limit: Int = longest) -> [ArraySlice<GroupRecord>] {
    var parts: [ArraySlice<GroupRecord>] = []
    var start = 0
    var size = emptySize
    for index in records.indices {
      let recordSize = records[index].encodedSize
      if size + recordSize > limit, index > start {
        parts.append(records[start..<index])
        (start, size) = (index, emptySize)
      }
      size += recordSize
    }
    parts.append(records[start...])
    return parts
  }
}

extension GroupRecord {
  /// The size in bytes of a record without any optional block.
  package static let leastSize = blockSize + 17

  /// The bytes that the record takes in a heartbeat.
  package var encodedSize: Int {
    var size: Int = Self.leastSize + Self.blockSize * emptyBlocks.nonzeroBitCount
    if masterSince != nil { size += Self.blockSize + 8 }
    if hookEndedAt != nil { size += Self.blockSize + 8 }
    if handover != .none { size += Self.blockSize + 6 }
    if verdicts != 0 { size += Self.blockSize + Self.size(ofVerdicts: verdicts) }
    if let findings { size += Self.blockSize + 4 + Self.size(ofVerdicts: findings.verdicts) }
    if let drain { size += drain.links.reduce(Self.blockSize + 17) { $0 + 7 + $1.address.width / 8 } }
    if let forwardingFault { size += Self.blockSize + 1 + forwardingFault.text.utf8.count }
    if let drainLoss { size += Self.blockSize + 5 + drainLoss.cause.text.utf8.count }
    if !failedHooks.isEmpty { size += Self.blockSize + 2 }
    if probeList != nil { size += Self.blockSize + 4 }
    if lacking > 0 { size += Self.blockSize + 2 }
    if !addresses.isEmpty { size += Self.blockSize + addresses.encodedSize }
    if !leaving.isEmpty { size += Self.blockSize + leaving.encodedSize }
    if addressDigest != nil { size += Self.blockSize + 8 }
    if unrouted > 0 { size += Self.blockSize + 2 }
    if bgpSessions != nil { size += Self.blockSize + 3 }
    if displaced != nil { size += Self.blockSize + 5 }
    if resumes != nil { size += Self.blockSize + 8 }
    if lastingSince != nil { size += Self.blockSize + 8 }
    if servesOn != nil { size += Self.blockSize + 1 }
    if reception != nil { size += Self.blockSize + 2 }
    if hooklessTerm != nil { size += Self.blockSize + 8 }
    if recheck != nil { size += Self.blockSize + 4 }
    if rechecked != nil { size += Self.blockSize + 4 }
    if excusesStall || awaitsHook { size += Self.blockSize + 1 }
    if keeping != nil { size += Self.blockSize + 9 }
    if dampedSeconds > 0 { size += Self.blockSize + 2 }
    if removalMicroseconds > 0 { size += Self.blockSize + 4 }
    if role != nil { size += Self.blockSize + RoleRecord.size }
    if let handoverOnly { size += Self.blockSize + handoverOnly.encodedSize }
    return size
  }

  /// The bytes that each block takes for its type and length.
  private static let blockSize = 3

  /// Returns the encoded size of the verdicts: two per byte, without the unknown ones at the end.
  private static func size(ofVerdicts verdicts: UInt64) -> Int { (71 - verdicts.leadingZeroBitCount) / 8 }
}

extension HostRecord {
  /// The bytes of its block: type and length, flags and count, the keys, the end of maintenance, the lateness, and the
  /// voters.
  var encodedSize: Int {
    let times: Int = (maintenanceEnd == nil ? 0 : 8) + (worstLateness == nil ? 0 : 4)
    return 3 + 2 + 5 * keys.count + times + (unreachedVoters.isEmpty ? 0 : 1 + 4 * unreachedVoters.count)
  }
}

extension AddressSpans {
  /// The encoded size in bytes. Each range takes one byte for the family, plus its first and last address.
  fileprivate var encodedSize: Int { spans.reduce(0) { $0 + 1 + $1.lowerBound.width / 4 } }
}
