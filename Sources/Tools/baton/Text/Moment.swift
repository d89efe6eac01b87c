// Moments of the past as an operator types them.

import ArgumentParser
import Control
import FoundationEssentials

/// A moment that is over: an ISO 8601 date or time, or `2h` and `2 hours ago`.
struct Moment: ExpressibleByArgument, Equatable {
  let time: Timestamp

  /// The forms, for the help of an option. A usage error repeats that help.
  static let forms: String = "30m, 2h ago, 02:14 (UTC), 2026-01-31, 2026-01-31T02:14 or 2026-01-31T03:14:00+01:00"

  init?(argument: String) {
    // On a terminal, Baton prints today's times without their date.
    let today: Substring = argument.dropFirst(2).hasPrefix(":") ? Timestamp.now.description.prefix(11) : ""
    guard let time: Timestamp = Self.absolute(today + argument.uppercased()) ?? Self.relative(argument) else {
      return nil
    }
    self.time = time
  }

  /// Refuses the future, which is mostly a local time. It allows a minute for the clock of the host that gave the time.
  func checkIsPast(as option: String) throws(ValidationError) {
    guard time > .now + .seconds(60) else { return }
    throw ValidationError(
      "\(option) \(time) is in the future. A time is in UTC, unless it ends with an offset like +01:00."
    )
  }

  private static func relative(_ text: String) -> Timestamp? {
    Span(argument: text.hasSuffix(" ago") ? String(text.dropLast(4)) : text).map { .now + .seconds(-$0.seconds) }
  }

  /// A time without an offset is in UTC, like those that Baton prints.
  private static func absolute(_ text: String) -> Timestamp? {
    let rest: Substring = text.dropFirst(11)
    let clock: Substring = rest.prefix { $0.isNumber || ":.,".contains($0) }
    guard ["", "T", " "].contains(text.dropFirst(10).prefix(1)), [0, 5].contains(clock.count) || clock.count >= 8 else {
      return nil
    }
    let full: String = "\(text.prefix(10))T\(clock.replacing(",", with: "."))\("00:00:00".dropFirst(clock.count))"
    // Foundation takes February 30 for a day in March.
    guard let local = Timestamp(full + "Z"), local.description.hasPrefix(full.prefix(19)) else { return nil }
    return offset(rest.dropFirst(clock.count).drop { $0 == " " }).map { local + (.zero - $0) }
  }

  private static func offset(_ zone: Substring) -> Duration? {
    if ["", "Z", "UTC"].contains(zone) { return .zero }
    // Foundation ignores what follows an offset.
    let shape = String(zone.map { $0.isNumber ? "0" : $0 == "-" ? "+" : $0 })
    guard ["+00", "+0000", "+00:00"].contains(shape),
      let epoch = try? Date.ISO8601FormatStyle().parse("1970-01-01T00:00:00\(zone)")
    else { return nil }
    return .seconds(-epoch.timeIntervalSince1970)
  }
}

extension Moment {
  /// A command line in which each time is one argument, so that `--since 2h ago` needs no quotes.
  static func joined(in arguments: [String]) -> [String] {
    var result: [String] = []
    var rest: ArraySlice<String> = arguments[...]
    while let word: String = rest.first {
      let hasOption: Bool = word.hasPrefix("--since=") || word.hasPrefix("--at=")
      let isTime: Bool = hasOption || result.last == "--since" || result.last == "--at"
      let start: Int = hasOption ? word.prefix { $0 != "=" }.count + 1 : 0
      let length: Int? = (2...5).last { (count: Int) -> Bool in
        isTime && Moment(argument: String(rest.prefix(count).joined(separator: " ").dropFirst(start))) != nil
      }
      result.append(rest.prefix(length ?? 1).joined(separator: " "))
      rest = rest.dropFirst(length ?? 1)
    }
    return result
  }
}

/// Where a list of events begins.
enum EventStart: ExpressibleByArgument, Equatable {
  /// After the event with this number.
  case after(UInt64)
  case at(Moment)

  init?(argument: String) {
    if let sequence = UInt64(argument) {
      self = .after(sequence)
    } else if let moment = Moment(argument: argument) {
      self = .at(moment)
    } else {
      return nil
    }
  }
}
