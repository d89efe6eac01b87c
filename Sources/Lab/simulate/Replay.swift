// `simulate replay`: an incident of a real host, lived through again by the same code.

import ArgumentParser
import Base
import Election
import Recording
import Simulation

#if canImport(Glibc)
  import Glibc
#endif

struct Replay: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Shows every decision of an agent again, from what its flight recorder kept.",
    discussion: "The file is one that `baton record` has named, made by the same version."
  )

  @Argument(help: "The recording.") var file: String
  @Flag(help: "Show heartbeats and timers, too.") var all = false

  func run() throws {
    var bytes: [UInt8] = []
    guard let stream = fopen(file, "r") else { throw ValidationError("\(file): \(String(cString: strerror(errno)))") }
    defer { fclose(stream) }
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while case let count = fread(&buffer, 1, buffer.count, stream), count > 0 { bytes += buffer.prefix(count) }
    let flight = try FlightRecording(bytes)
    let isSame = try flight.replay { turn, effects in
      let time = Self.time((turn.time.nanoseconds + flight.wallClock) / 1_000_000)
      for input in turn.inputs where all || !input.isRoutine { print("\(time)  →  \(input)".prefix(Self.width)) }
      for effect in effects {
        if case .journal(let event) = effect {
          print("\(time)     \(text(of: event))")
        } else if all || !effect.isRoutine {
          print("\(time)  ←  \(effect)".prefix(Self.width))
        }
      }
    }
    switch isSame {
    case true?: print("\nthe node stands as it did when this was recorded")
    case false?:
      print("\nthe node does not stand as it did: internal error, please report it")
      throw ExitCode.failure
    case nil: print("\nhere the agent died")
    }
  }

  private static let width = 240

  /// The time of day in UTC.
  private static func time(_ milliseconds: Int64) -> String {
    let parts = [milliseconds / 3_600_000 % 24, milliseconds / 60_000 % 60, milliseconds / 1000 % 60]
    let clock = parts.map { "\($0 + 100)".dropFirst() }.joined(separator: ":")
    return clock + "." + "\(milliseconds % 1000 + 1000)".dropFirst()
  }
}

extension Input {
  /// Whether it comes all the time.
  fileprivate var isRoutine: Bool {
    switch self {
    case .timer, .heartbeat: true
    default: false
    }
  }
}

extension Effect {
  fileprivate var isRoutine: Bool {
    switch self {
    case .send, .limit, .allowAddresses, .beat, .renewLease, .obituary, .refreshAddresses, .keepTerm,
      .keepInterval, .keepVoters, .keepFiles, .probeAfresh:
      true
    default: false
    }
  }
}
