// Messages between agent and guardian. Both run as root on one host; but after an upgrade they may be of two versions,
// and a guardian that traps takes the failover down with it.

import Guardian

enum GuardianMessages {
  /// Promises that what is accepted is written as something that reads the same, and can be put into words.
  static func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard bytes.count <= Message.maximumSize, let message = read(bytes) else { return false }
    var written: [UInt8] = []
    message.encode(into: &written)
    let again = read(written)
    try promise(again == expected(message), "\(message) became \(again.map { "\($0)" } ?? "unreadable")")
    if case .plan(let part) = message {
      var assembly = PlanAssembly()
      if let plan = assembly.add(part) {
        try promise(plan.addresses.count == part.total, "\(plan) was taken for whole")
      }
    }
    if case .crashReport(let crashReport) = message {
      try promise(!crashReport.description.isEmpty, "a crash report without words")
    }
    return true
  }

  private static func read(_ bytes: [UInt8]) -> Message? {
    bytes.withUnsafeBytes { try? Message($0) }
  }

  /// A crash report is told with a few of its failures.
  private static func expected(_ message: Message) -> Message {
    guard case .crashReport(var crashReport) = message else { return message }
    crashReport.failures = Array(crashReport.failures.prefix(4))
    return .crashReport(crashReport)
  }
}
