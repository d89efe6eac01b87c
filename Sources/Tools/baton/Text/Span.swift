import ArgumentParser
import Control

/// A span of time as an operator types it: whole numbers with units, `30m`, `1h30m`.
struct Span: ExpressibleByArgument, Equatable {
  /// The span, at least 1 and at most a year.
  let seconds: Int

  init?(argument: String) {
    var total = 0
    var digits = ""
    for character in argument {
      if character.isASCII, character.isNumber {
        digits.append(character)
        continue
      }
      guard let unit = Self.units[character], let count = Int(digits) else { return nil }
      let (product, overflow) = count.multipliedReportingOverflow(by: unit)
      guard !overflow, product <= ControlProtocol.maximumMaintenance else { return nil }
      total += product
      digits = ""
    }
    guard digits.isEmpty, (1...ControlProtocol.maximumMaintenance).contains(total) else { return nil }
    seconds = total
  }

  private static let units: [Character: Int] = ["s": 1, "m": 60, "h": 3_600, "d": 86_400]
}
