// What happened to a node, one turn behind the other: what went in, when, and which random numbers it drew. That is all
// that its decisions depend on.
//
// A turn is written before the node takes it, so that one which kills the agent is the last in the log.

import Base
import Election
import Health
import Trees
import Wire

/// Writes turns as bytes.
package struct FlightLog: Sendable {
  fileprivate enum Entry: UInt8 { case turn, drawn }
  /// What comes often is written in a short way.
  fileprivate enum Kind: UInt8 { case timer, heartbeat, passed, changed, other }

  private var last = Instant(nanoseconds: 0)

  package init() {}

  /// Encodes a dummy input. The first encoding takes Swift's runtime milliseconds, which would delay a failover.
  package static func warmUp() {
    let result = ProbeResult(outcome: .gone(saidGoodbye: false))
    _ = try? StateCoding.encode(Input.probe(group: .none, name: "", of: nil, result: result))
  }

  /// The bytes for what the node is about to take.
  package mutating func bytes(for inputs: [Input], at now: Instant) -> [UInt8] {
    var writer = TreeWriter()
    writer.bytes.append(Entry.turn.rawValue)
    writer.write((now - last).nanoseconds)
    last = now
    writer.write(UInt64(inputs.count))
    for input in inputs {
      switch input {
      case .timer: writer.bytes.append(Kind.timer.rawValue)
      case .heartbeat(let heartbeat):
        writer.bytes.append(Kind.heartbeat.rawValue)
        writer.write(HeartbeatCodec.unsigned(heartbeat))
      case .probe(let group, let name, let node, let result):
        guard case .passed(let span) = result.outcome, result == ProbeResult(outcome: result.outcome) else {
          write(input, to: &writer)
          continue
        }
        writer.bytes.append(Kind.passed.rawValue)
        writer.write(UInt64(group.rawValue))
        writer.write(Array(name.utf8))
        writer.write(Array((node ?? "").utf8))
        writer.write(span.nanoseconds)
      case .addressesChanged(let group, let operation, failure: nil):
        writer.bytes.append(Kind.changed.rawValue)
        writer.write(UInt64(group.rawValue))
        writer.write(operation)
      default: write(input, to: &writer)
      }
    }
    return writer.bytes
  }

  private func write(_ input: Input, to writer: inout TreeWriter) {
    writer.bytes.append(Kind.other.rawValue)
    writer.write((try? StateCoding.encode(input)) ?? [])
  }

  /// The bytes for the random numbers that the node has drawn in the last turn.
  package static func bytes(drawn numbers: [UInt64]) -> [UInt8] {
    var writer = TreeWriter()
    writer.bytes.append(Entry.drawn.rawValue)
    writer.write(UInt64(numbers.count))
    for number in numbers { writer.write(number) }
    return writer.bytes
  }

  /// The turns in a log. An incomplete last turn is left out: the agent may have died while it wrote.
  package static func turns(in bytes: ArraySlice<UInt8>) -> [FlightTurn] {
    var reader = TreeReader(bytes)
    var turns: [FlightTurn] = []
    var time = Instant(nanoseconds: 0)
    while !reader.isAtEnd, (try? read(&reader, &turns, &time)) != nil {}
    return turns
  }

  /// A copy of a log, up to any damage, in which the inputs without a short form are changed.
  static func rewrite(_ bytes: ArraySlice<UInt8>, _ change: (ArraySlice<UInt8>) -> [UInt8]) -> [UInt8] {
    var reader = TreeReader(bytes)
    var copy: [UInt8] = []
    while let entry: [UInt8] = try? copyEntry(&reader, change) { copy += entry }
    return copy
  }

  private static func copyEntry(_ reader: inout TreeReader, _ change: (ArraySlice<UInt8>) -> [UInt8]) throws -> [UInt8]
  {
    var writer = TreeWriter()
    func copyNumber() throws -> UInt64 {
      let number: UInt64 = try reader.natural()
      writer.write(number)
      return number
    }
    func copyContent() throws { writer.write(try reader.content()) }
    switch Entry(rawValue: UInt8(clamping: try copyNumber())) {
    case nil: throw RecordingError.damaged("an unknown entry")
    case .drawn: for _ in 0..<(try copyNumber()) { _ = try copyNumber() }
    case .turn:
      _ = try copyNumber()
      for _ in 0..<(try copyNumber()) {
        switch Kind(rawValue: UInt8(clamping: try copyNumber())) {
        case nil: throw RecordingError.damaged("an unknown input")
        case .timer: break
        case .heartbeat: try copyContent()
        case .passed: _ = try (copyNumber(), copyContent(), copyContent(), copyNumber())
        case .changed: _ = try (copyNumber(), copyNumber())
        case .other: writer.write(change(try reader.content()))
        }
      }
    }
    return writer.bytes
  }

  private static func read(
    _ reader: inout TreeReader,
    _ turns: inout [FlightTurn],
    _ time: inout Instant
  ) throws {
    switch Entry(rawValue: try reader.byte()) {
    case nil: throw RecordingError.damaged("an unknown entry")
    case .drawn:
      // Each is read, also where no turn has drawn it, so that no count outlasts the bytes.
      for _ in 0..<(try reader.natural()) {
        let number = try reader.natural()
        if !turns.isEmpty { turns[turns.count - 1].drawn.append(number) }
      }
    case .turn:
      time = time + .nanoseconds(try reader.integer())
      var turn = FlightTurn(time: time)
      for _ in 0..<(try reader.natural()) { turn.inputs.append(try input(&reader)) }
      turns.append(turn)
    }
  }

  private static func input(_ reader: inout TreeReader) throws -> Input {
    switch Kind(rawValue: try reader.byte()) {
    case nil: throw RecordingError.damaged("an unknown input")
    case .timer: return .timer
    case .heartbeat:
      guard let heartbeat = HeartbeatCodec.heartbeat(unsigned: Array(try reader.content())) else {
        throw RecordingError.damaged("a heartbeat")
      }
      return .heartbeat(heartbeat)
    case .passed:
      let group = WireID(rawValue: UInt32(truncatingIfNeeded: try reader.natural()))
      let (name, node) = (text(try reader.content()), text(try reader.content()))
      let outcome = ProbeOutcome.passed(.nanoseconds(try reader.integer()))
      return .probe(group: group, name: name, of: node.isEmpty ? nil : node, result: ProbeResult(outcome: outcome))
    case .changed:
      let group = WireID(rawValue: UInt32(truncatingIfNeeded: try reader.natural()))
      return .addressesChanged(group: group, operation: try reader.natural(), failure: nil)
    case .other: return try StateCoding.decode(Input.self, from: try reader.content())
    }
  }
}

private func text(_ bytes: ArraySlice<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

/// One turn of a node.
package struct FlightTurn: Hashable, Sendable {
  package let time: Instant
  package internal(set) var inputs: [Input] = []
  /// The random numbers that the node drew.
  var drawn: [UInt64] = []
}

/// A whole value as bytes.
package enum StateCoding {
  package static func encode(_ value: some Encodable) throws -> [UInt8] {
    var writer = TreeWriter()
    writer.write(try Tree(of: value))
    return writer.bytes
  }

  package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: ArraySlice<UInt8>) throws -> Value {
    var reader = TreeReader(bytes)
    return try reader.tree().value(as: type)
  }
}
