// Moments of the past as an operator types them.

import ArgumentParser
import Control

/// A moment that is over: `2030-01-31T02:14:00Z`, or `2h` for two hours ago.
struct Moment: ExpressibleByArgument, Equatable {
  let time: Timestamp

  init?(argument: String) {
    if let time = Timestamp(argument) {
      self.time = time
    } else if let span = Span(argument: argument) {
      time = .now + .seconds(-span.seconds)
    } else {
      return nil
    }
  }
}

/// Where a list of events begins.
enum EventStart: ExpressibleByArgument, Equatable {
  /// After the event with this number.
  case after(UInt64)
  case at(Timestamp)

  init?(argument: String) {
    if let sequence = UInt64(argument) {
      self = .after(sequence)
    } else if let moment = Moment(argument: argument) {
      self = .at(moment.time)
    } else {
      return nil
    }
  }
}
