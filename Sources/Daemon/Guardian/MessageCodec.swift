// Messages as bytes: the format's version, a kind, then fields in a fixed order, numbers in the host's byte order,
// texts and lists behind their length. Reading never looks outside the bytes received, and takes a message whole or not
// at all.
//
// A message grows at its end: an older reader skips what it does not know there. Whatever else changes takes a new
// kind, which an older reader ignores. A new version of the format is for a change that even these rules do not cover.

import Base
import Control

package enum MessageRefusal: Error, Hashable, Sendable, CustomStringConvertible {
  /// In a version of the format that this release does not know.
  case unknownVersion(UInt8)
  /// Of a kind that this release does not know.
  case unknownKind(UInt8)
  /// Cut short, or with a field that makes no sense.
  case malformed(kind: UInt8)

  package var description: String {
    switch self {
    case .unknownVersion(let version): "a message in version \(version) of the format, which this release does not know"
    case .unknownKind(let kind): "a message of kind \(kind), which this release does not know"
    case .malformed(let kind): "a message of kind \(kind) that is damaged"
    }
  }
}

extension Message {
  private enum Kind: UInt8 {
    case plan = 1
    case beat = 2
    case resting = 3
    case crashReport = 4
    case routing = 5
  }

  private static let version: UInt8 = 1

  /// Writes what every message begins with.
  private static func begin(_ kind: Kind, in bytes: inout [UInt8]) {
    bytes.append(version)
    bytes.append(kind.rawValue)
  }

  /// Writes the message behind what is already there.
  package func encode(into bytes: inout [UInt8]) {
    switch self {
    case .plan(let part):
      Self.begin(.plan, in: &bytes)
      bytes.append(number: Int64(part.plan.timeout.nanoseconds))
      bytes.append(part.plan.isRealtime ? 1 : 0)
      bytes.append(text: part.plan.gate ?? "")
      bytes.append(number: UInt32(clamping: part.offset))
      bytes.append(number: UInt32(clamping: part.total))
      bytes.append(number: UInt16(clamping: part.plan.addresses.count))
      for address in part.plan.addresses {
        bytes.append(address.address)
        bytes.append(UInt8(clamping: address.prefixLength))
        bytes.append(text: address.interface)
      }
    case .routing(let entries):
      Self.begin(.routing, in: &bytes)
      bytes.append(number: UInt16(clamping: entries.count))
      for entry in entries { bytes.append(text: "\(entry)") }
    case .beat(let beat): Self.encodeBeat(beat.holds, beat.due, beat.obituaries, into: &bytes)
    case .resting: Self.begin(.resting, in: &bytes)
    case .crashReport(let crashReport):
      Self.begin(.crashReport, in: &bytes)
      bytes.append(number: crashReport.pid)
      bytes.append(crashReport.end)
      bytes.append(number: crashReport.noticed.nanoseconds)
      bytes.append(number: crashReport.time.milliseconds)
      bytes.append(crashReport.held ? 1 : 0)
      bytes.append(number: Int64(crashReport.took.nanoseconds))
      bytes.append(number: UInt32(clamping: crashReport.obituaries))
      bytes.append(number: UInt32(clamping: crashReport.restarts))
      // A thousand addresses may fail for one reason; a few say enough.
      let failures = crashReport.failures.prefix(Self.maximumFailures)
      bytes.append(UInt8(failures.count))
      for failure in failures { bytes.append(text: failure) }
    }
  }

  /// Writes a beat without making a value of it; this is what the heartbeat loop does at every interval. Obituaries
  /// that are too long, or too many for one message, are left out.
  package static func encodeBeat(_ holds: Bool, _ due: Instant, _ obituaries: [Obituary], into bytes: inout [UInt8]) {
    begin(.beat, in: &bytes)
    bytes.append(holds ? 1 : 0)
    bytes.append(number: due.nanoseconds)
    let place = bytes.count
    var count: UInt16 = 0
    bytes.append(number: count)
    for obituary in obituaries where obituary.datagram.count <= Obituary.maximumLength {
      guard bytes.count + obituary.datagram.count + 64 <= maximumSize else { break }
      bytes.append(obituary.source)
      bytes.append(obituary.destination.address)
      bytes.append(number: obituary.destination.port)
      bytes.append(number: UInt16(obituary.datagram.count))
      bytes.append(contentsOf: obituary.datagram)
      count += 1
    }
    withUnsafeBytes(of: count) { bytes.replaceSubrange(place..<place + 2, with: $0) }
  }

  package init(_ bytes: UnsafeRawBufferPointer) throws(MessageRefusal) {
    if let version = bytes.first, version != Self.version { throw .unknownVersion(version) }
    guard bytes.count >= 2 else { throw .malformed(kind: 0) }
    guard let kind = Kind(rawValue: bytes[1]) else { throw .unknownKind(bytes[1]) }
    var rest = Array(bytes)[2...]
    guard let message = Self.read(kind, &rest) else { throw .malformed(kind: bytes[1]) }
    self = message
  }

  private static func read(_ kind: Kind, _ rest: inout ArraySlice<UInt8>) -> Message? {
    switch kind {
    case .plan: readPlan(&rest).map(Message.plan)
    case .routing: readRouting(&rest).map(Message.routing)
    case .beat: readBeat(&rest).map(Message.beat)
    case .resting: .resting
    case .crashReport: readCrashReport(&rest).map(Message.crashReport)
    }
  }

  private static func readPlan(_ rest: inout ArraySlice<UInt8>) -> PlanPart? {
    guard let timeout = rest.take(hostOrder: Int64.self), let isRealtime = rest.takeFlag(), let gate = rest.takeText(),
      let offset = rest.take(hostOrder: UInt32.self), let total = rest.take(hostOrder: UInt32.self),
      let count = rest.take(hostOrder: UInt16.self)
    else { return nil }
    var plan = CleanupPlan(
      addresses: [],
      gate: gate.isEmpty ? nil : gate,
      timeout: .nanoseconds(timeout),
      isRealtime: isRealtime
    )
    for _ in 0..<count {
      guard let address = rest.takeAddress(), let prefixLength = rest.popFirst(),
        prefixLength <= address.width, let interface = rest.takeText()
      else { return nil }
      plan.addresses.append(
        VirtualAddress(address: address, prefixLength: Int(prefixLength), interface: interface)
      )
    }
    return PlanPart(plan: plan, offset: Int(offset), total: Int(total))
  }

  /// An entry in words that this release does not know is left out: it cannot remove that, and can remove the others.
  private static func readRouting(_ rest: inout ArraySlice<UInt8>) -> [RoutingEntry]? {
    guard let count = rest.take(hostOrder: UInt16.self) else { return nil }
    var entries: [RoutingEntry] = []
    for _ in 0..<count {
      guard let text = rest.takeText() else { return nil }
      if let entry = RoutingEntry(text) { entries.append(entry) }
    }
    return entries
  }

  private static func readBeat(_ rest: inout ArraySlice<UInt8>) -> Beat? {
    guard let holds = rest.takeFlag(), let due = rest.take(hostOrder: Int64.self),
      let count = rest.take(hostOrder: UInt16.self)
    else { return nil }
    var beat = Beat(holds: holds, due: Instant(nanoseconds: due), obituaries: [])
    for _ in 0..<count {
      guard let source = rest.takeAddress(), let address = rest.takeAddress(),
        let port = rest.take(hostOrder: UInt16.self),
        let length = rest.take(hostOrder: UInt16.self), length <= Obituary.maximumLength,
        let datagram = rest.take(Int(length))
      else { return nil }
      beat.obituaries.append(
        Obituary(source: source, destination: Endpoint(address: address, port: port), datagram: Array(datagram))
      )
    }
    return beat
  }

  private static func readCrashReport(_ rest: inout ArraySlice<UInt8>) -> CrashReport? {
    guard let pid = rest.take(hostOrder: Int32.self), let end = rest.takeEnd(),
      let noticed = rest.take(hostOrder: Int64.self),
      let time = rest.take(hostOrder: Int64.self), let held = rest.takeFlag(),
      let took = rest.take(hostOrder: Int64.self),
      let obituaries = rest.take(hostOrder: UInt32.self), let restarts = rest.take(hostOrder: UInt32.self),
      let count = rest.popFirst()
    else { return nil }
    var failures: [String] = []
    for _ in 0..<count {
      guard let failure = rest.takeText() else { return nil }
      failures.append(failure)
    }
    return CrashReport(
      pid: pid,
      end: end,
      noticed: Instant(nanoseconds: noticed),
      time: Timestamp(milliseconds: time),
      held: held,
      took: .nanoseconds(took),
      obituaries: Int(obituaries),
      failures: failures,
      restarts: Int(restarts)
    )
  }

  /// The most failures that a crash report tells one by one.
  private static let maximumFailures = 4
}
