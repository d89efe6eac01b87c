// Group records as blocks. Common fields have fixed offsets; each optional field is a block within the record.

import Base
import Heartbeats

extension ByteWriter {
  /// Writes a record as a block.
  mutating func write(_ record: GroupRecord) {
    let empty: UInt128 = record.emptyBlocks
    writeBlock(BlockType.group.rawValue) { writer in
      writer.write(record.id.rawValue)
      writer.write(record.state.rawValue)
      writer.write(record.flags)
      writer.write(record.priority)
      writer.write(record.effectivePriority)
      writer.write(record.term)
      writer.write(record.reason)
      if record.handover != .none {
        writer.writeBlock(BlockType.handover.rawValue) { writer in
          writer.write(record.handoverPeer.rawValue)
          writer.write(record.handover.rawValue)
          writer.write(record.cause.rawValue)
        }
      }
      if record.verdicts != 0 {
        writer.writeBlock(BlockType.verdicts.rawValue) { $0.write(verdicts: record.verdicts) }
      }
      if let findings = record.findings {
        writer.writeBlock(BlockType.findings.rawValue) { writer in
          writer.write(findings.list.rawValue)
          writer.write(verdicts: findings.verdicts)
        }
      }
      if let masterSince = record.masterSince {
        writer.writeBlock(BlockType.service.rawValue) { $0.write(masterSince.nanoseconds) }
      }
      if record.lacking > 0 { writer.writeBlock(BlockType.lacking.rawValue) { $0.write(record.lacking) } }
      if let end = record.hookEndedAt { writer.writeBlock(BlockType.hook.rawValue) { $0.write(end.nanoseconds) } }
      if let drain = record.drain {
        let type: BlockType = drain.isDefault ? .defaultDrain : .drain
        writer.writeBlock(type.rawValue) { $0.write(drain) }
      }
      if let fault = record.forwardingFault {
        writer.writeBlock(BlockType.forwardingFault.rawValue) { $0.write(fault) }
      }
      if let loss = record.drainLoss { writer.writeBlock(BlockType.drainLoss.rawValue) { $0.write(loss) } }
      if !record.failedHooks.isEmpty {
        writer.writeBlock(BlockType.failedHooks.rawValue) { $0.write(record.failedHooks.bits) }
      }
      if let list = record.probeList { writer.writeBlock(BlockType.probeList.rawValue) { $0.write(list.rawValue) } }
      let kind: BlockType = record.hasStandIns ? .standIns : .addresses
      if !record.addresses.isEmpty { writer.writeBlock(kind.rawValue) { $0.write(record.addresses) } }
      if !record.leaving.isEmpty { writer.writeBlock(BlockType.leaving.rawValue) { $0.write(record.leaving) } }
      if let digest = record.addressDigest { writer.writeBlock(BlockType.digest.rawValue) { $0.write(digest) } }
      writer.writeEmptyBlock(.held, ifIn: empty)
      if record.unrouted > 0 { writer.writeBlock(BlockType.unrouted.rawValue) { $0.write(record.unrouted) } }
      writer.writeEmptyBlock(.manual, ifIn: empty)
      writer.writeEmptyBlock(.lastMaster, ifIn: empty)
      writer.writeEmptyBlock(.anycast, ifIn: empty)
      if let displaced = record.displaced {
        writer.writeBlock(BlockType.displaced.rawValue) { writer in
          writer.write(displaced.node.rawValue)
          writer.write(UInt8(displaced.isBarred ? 1 : 0))
        }
      }
      writer.writeEmptyBlock(.awaitsReturn, ifIn: empty)
      writer.writeEmptyBlock(.awaitsCloud, ifIn: empty)
      if let round = record.recheck { writer.writeBlock(BlockType.recheck.rawValue) { $0.write(round) } }
      if let round = record.rechecked { writer.writeBlock(BlockType.rechecked.rawValue) { $0.write(round) } }
      if let manual = record.handoverOnly { writer.writeBlock(BlockType.manualLists.rawValue) { $0.write(manual) } }
      if let sessions = record.bgpSessions { writer.writeBlock(BlockType.sessions.rawValue) { $0.write(sessions) } }
      if let role = record.role { writer.writeBlock(BlockType.role.rawValue) { $0.write(role) } }
      writer.writeHealth(of: record, empty: empty)
      writer.writeIncumbency(of: record, empty: empty)
      writer.writeProgress(of: record, empty: empty)
    }
  }

  private mutating func writeProgress(of record: GroupRecord, empty: UInt128) {
    writeEmptyBlock(.arriving, ifIn: empty)
    if record.removalMicroseconds > 0 {
      writeBlock(BlockType.removal.rawValue) { $0.write(record.removalMicroseconds) }
    }
  }

  /// Writes an empty block if it is among a record's `emptyBlocks`.
  mutating func writeEmptyBlock(_ type: BlockType, ifIn empty: UInt128) {
    if empty & type.bit != 0 { writeBlock(type.rawValue) { _ in } }
  }

  private mutating func writeHealth(of record: GroupRecord, empty: UInt128) {
    writeEmptyBlock(.restarting, ifIn: empty)
    if let keeping = record.keeping {
      writeBlock(BlockType.keeping.rawValue) { writer in
        writer.write(keeping.lastTerm)
        writer.write(UInt8(keeping.isEntitled ? 1 : 0) | (keeping.isLastResort ? 2 : 0))
      }
    }
    writeEmptyBlock(.full, ifIn: empty)
    writeEmptyBlock(.noEvidence, ifIn: empty)
    let doubts: UInt8 = (record.excusesStall ? 1 : 0) | (record.awaitsHook ? 2 : 0)
    if doubts != 0 { writeBlock(BlockType.doubts.rawValue) { $0.write(doubts) } }
    if record.dampedSeconds > 0 { writeBlock(BlockType.damped.rawValue) { $0.write(record.dampedSeconds) } }
  }

  private mutating func write(_ drain: DrainRecord) {
    write(drain.term)
    write(drain.secondsLeft)
    write(drain.connections ?? .max)
    write(UInt8(clamping: drain.links.count))
    for link in drain.links {
      write(link.address.family.rawValue)
      write(link.address)
      write(contentsOf: link.mac.bytes)
    }
  }

  private mutating func write(_ loss: DrainLoss) {
    write(loss.connections ?? UInt32.max)
    write(loss.cause)
  }

  private mutating func write(_ cause: DrainCause) {
    write(UInt8(clamping: cause.text.utf8.count))
    write(contentsOf: cause.text.utf8)
  }

  /// Writes each span as its family and its first and last address.
  mutating func write(_ addresses: AddressSpans) {
    for span in addresses.spans {
      write(span.lowerBound.family.rawValue)
      write(span.lowerBound)
      write(span.upperBound)
    }
  }

  mutating func write(_ address: IPAddress) {
    switch address.family {
    case .v4: write(UInt32(truncatingIfNeeded: address.number))
    case .v6: write(address.number)
    }
  }

  /// Writes verdicts, two in each byte, the first one lowest; those at the end that are not known are left out.
  private mutating func write(verdicts: UInt64) {
    var rest = verdicts
    while rest != 0 {
      write(UInt8(truncatingIfNeeded: rest))
      rest >>= 8
    }
  }
}

extension ByteReader {
  /// Reads the value of a group's block; nil when it is malformed.
  mutating func readGroup() -> GroupRecord? {
    guard let id = read(UInt32.self), let state = read(UInt8.self).flatMap(GroupState.init(rawValue:)),
      let flags = read(UInt8.self), let priority = read(UInt8.self), let effectivePriority = read(UInt8.self),
      let term = read(UInt64.self), let reason = read(UInt8.self)
    else { return nil }
    var record = GroupRecord(
      id: WireID(rawValue: id),
      state: state,
      term: term,
      priority: priority,
      effectivePriority: effectivePriority,
      isEligible: flags & 1 != 0,
      isClaiming: flags & 2 != 0,
      hearsClaim: flags & 4 != 0,
      hasYielded: flags & 8 != 0,
      reason: reason
    )
    (record.grants, record.votes, record.hearsMaster) = (flags & 16 != 0, flags & 32 != 0, flags & 64 != 0)
    record.forwards = flags & 128 != 0
    var typesRead: UInt128 = 0
    while !isAtEnd {
      guard var block = readBlock() else { return nil }
      guard let type = BlockType(rawValue: block.type) else { continue }
      guard typesRead & type.bit == 0, block.value.readValue(type, into: &record) else { return nil }
      typesRead |= type.bit
    }
    return record
  }

  /// Reads what one block says of a group, as far as this version knows it. Whether that is well-formed.
  private mutating func readValue(_ type: BlockType, into record: inout GroupRecord) -> Bool {
    switch type {
    case .group: return false
    case .failedHooks:
      guard let bits = read(UInt16.self) else { return false }
      record.failedHooks = HookSet(bits: bits)
    case .probeList:
      guard let list = read(UInt32.self) else { return false }
      record.probeList = WireID(rawValue: list)
    case .handover:
      guard let peer = read(UInt32.self), let phase = read(UInt8.self).flatMap(HandoverPhase.init(rawValue:)),
        let cause = read(UInt8.self), phase != .none
      else { return false }
      record.handoverPeer = WireID(rawValue: peer)
      record.handover = phase
      // A cause only words a message: one from a newer version must not void the heartbeat.
      record.cause = HandoverCause(rawValue: cause) ?? .operator
    case .verdicts:
      guard let verdicts = readVerdicts() else { return false }
      record.verdicts = verdicts
    case .findings:
      guard let list = read(UInt32.self), let verdicts = readVerdicts() else { return false }
      record.findings = Findings(verdicts: verdicts, list: WireID(rawValue: list))
    case .addresses, .standIns:
      guard let addresses = readAddresses() else { return false }
      (record.addresses, record.hasStandIns) = (addresses, type == .standIns)
    case .leaving:
      guard let addresses = readAddresses() else { return false }
      record.leaving = addresses
    case .service:
      guard let masterSince = read(Int64.self), HeartbeatCodec.clocks.contains(masterSince) else { return false }
      record.masterSince = Instant(nanoseconds: masterSince)
    case .lacking:
      guard let lacking = read(UInt16.self) else { return false }
      record.lacking = lacking
    case .hook:
      guard let end = read(Int64.self), HeartbeatCodec.clocks.contains(end) else { return false }
      record.hookEndedAt = Instant(nanoseconds: end)
    case .drain, .defaultDrain:
      guard record.drain == nil, let drain = readDrain() else { return false }
      record.drain = drain
      record.drain?.isDefault = type == .defaultDrain
    case .forwardingFault, .drainLoss: return readDrainNews(type, into: &record)
    case .digest:
      guard let digest = read(UInt64.self) else { return false }
      record.addressDigest = digest
    case .removal:
      guard let time = read(UInt32.self) else { return false }
      record.removalMicroseconds = time
    case .unrouted: return readUnrouted(into: &record)
    case .sessions: return readSessions(into: &record)
    case .manualLists: return readHandoverOnly(into: &record)
    case .displaced:
      guard let node = read(UInt32.self), let flags = read(UInt8.self) else { return false }
      record.displaced = Displacement(node: WireID(rawValue: node), isBarred: flags & 1 != 0)
    case .role:
      record.role = readRole()
      return record.role != nil
    case .recheck, .rechecked, .keeping, .damped, .doubts: return readHealth(type, into: &record)
    case .resumes, .lasting, .servesOn, .reception, .hookless: return readIncumbency(type, into: &record)
    // The other blocks are empty, or belong outside a group and are skipped. `BlockTests` finds a forgotten type.
    default: record.emptyBlocks |= type.bit
    }
    return true
  }

  private mutating func readHealth(_ type: BlockType, into record: inout GroupRecord) -> Bool {
    switch type {
    case .doubts:
      guard let flags = read(UInt8.self) else { return false }
      record.excusesStall = flags & 1 != 0
      record.awaitsHook = flags & 2 != 0
    case .keeping:
      guard let term = read(UInt64.self), let flags = read(UInt8.self) else { return false }
      record.keeping = KeepingRecord(lastTerm: term, isEntitled: flags & 1 != 0)
      record.keeping?.isLastResort = flags & 2 != 0
    case .damped:
      guard let seconds = read(UInt16.self) else { return false }
      record.dampedSeconds = seconds
    default:
      guard let round = read(UInt32.self) else { return false }
      if type == .recheck { record.recheck = round } else { record.rechecked = round }
    }
    return true
  }

  /// Nil when it is cut short, has too many links, or names a MAC address that is no host's.
  private mutating func readDrain() -> DrainRecord? {
    guard let term = read(UInt64.self), let seconds = read(UInt32.self), let connections = read(UInt32.self),
      let count = read(UInt8.self), count <= DrainRecord.mostLinks
    else { return nil }
    var links: [DrainRecord.Link] = []
    for _ in 0..<count {
      guard let family = read(UInt8.self).flatMap(IPAddress.Family.init(rawValue:)), let address = readAddress(family),
        let mac = HardwareAddress(bytes: (0..<6).compactMap { _ in read(UInt8.self) }), mac.isOfHost
      else { return nil }
      links.append(DrainRecord.Link(address: address, mac: mac))
    }
    return DrainRecord(
      term: term,
      secondsLeft: seconds,
      connections: connections == .max ? nil : connections,
      links: links
    )
  }

  private mutating func readDrainNews(_ type: BlockType, into record: inout GroupRecord) -> Bool {
    guard let count = type == .drainLoss ? read(UInt32.self) : 0, let cause = readCause() else { return false }
    if type == .drainLoss {
      record.drainLoss = DrainLoss(connections: count == .max ? nil : count, cause: cause)
    } else {
      record.forwardingFault = cause
    }
    return true
  }

  /// Nil when it is cut short.
  private mutating func readCause() -> DrainCause? {
    guard let count = read(UInt8.self), remaining >= Int(count) else { return nil }
    let bytes: [UInt8] = (0..<count).compactMap { _ in read(UInt8.self) }
    return DrainCause(String(decoding: bytes, as: UTF8.self))
  }

  /// Reads spans, up to a family that is none; nil when one is missing, is cut short or ends before it begins.
  mutating func readAddresses(mayBeEmpty: Bool = false) -> AddressSpans? {
    var spans: [ClosedRange<IPAddress>] = []
    while let family = read(UInt8.self).flatMap(IPAddress.Family.init(rawValue:)) {
      guard let first = readAddress(family), let last = readAddress(family), first <= last else { return nil }
      spans.append(first...last)
    }
    return spans.isEmpty && !mayBeEmpty ? nil : AddressSpans(spans: spans)
  }

  mutating func readAddress(_ family: IPAddress.Family) -> IPAddress? {
    switch family {
    case .v4: read(UInt32.self).map(IPAddress.init(v4:))
    case .v6: read(UInt128.self).map(IPAddress.init(v6:))
    }
  }

  /// Reads up to 16 verdicts; nil when there is none.
  private mutating func readVerdicts() -> UInt64? {
    guard var verdicts = read(UInt8.self).map(UInt64.init) else { return nil }
    for position in 1..<8 {
      guard let byte = read(UInt8.self) else { break }
      verdicts |= UInt64(byte) << UInt64(8 * position)
    }
    return verdicts
  }
}

extension GroupRecord {
  fileprivate var flags: UInt8 {
    (isEligible ? 1 : 0) | (isClaiming ? 2 : 0) | (hearsClaim ? 4 : 0) | (hasYielded ? 8 : 0)
      | (grants ? 16 : 0) | (votes ? 32 : 0) | (hearsMaster ? 64 : 0) | (forwards ? 128 : 0)
  }
}
