// The output of a hook, an `exec` probe or a provider may hold a password. Baton quotes it only after `exited with status N:`,
// and that phrase is copied into reasons, causes and events. So output is found by the phrase, whatever field it is in.

/// Takes programs' output out of texts, and keeps their exit status.
package enum ProgramOutput {
  private static let phrase: [UInt8] = Array("exited with status ".utf8)

  /// A line of text, up to the output in it.
  package static func removed(fromLine line: [UInt8]) -> [UInt8] { removed(from: line, upTo: nil) }

  /// JSON whose strings end before the output in them.
  static func removed(fromJSON json: [UInt8]) -> [UInt8] { removed(from: json, upTo: UInt8(ascii: "\"")) }

  /// Nothing marks the end of the output, so the rest of its text goes with it.
  private static func removed(from bytes: [UInt8], upTo end: UInt8?) -> [UInt8] {
    var kept: [UInt8] = []
    var (isOutput, isEscaped): (Bool, Bool) = (false, false)
    for byte in bytes {
      if isOutput {
        isOutput = isEscaped || byte != end
        isEscaped = !isEscaped && byte == UInt8(ascii: "\\")
      } else {
        isOutput = byte == UInt8(ascii: ":") && endsWithStatus(kept)
      }
      if !isOutput { kept.append(byte) }
    }
    return kept
  }

  private static func endsWithStatus(_ bytes: [UInt8]) -> Bool {
    let digits: ClosedRange<UInt8> = UInt8(ascii: "0")...UInt8(ascii: "9")
    guard let last: Int = bytes.lastIndex(where: { !digits.contains($0) }) else { return false }
    return bytes[...last].reversed().starts(with: phrase.reversed())
  }
}

extension Response {
  /// Takes out what providers have printed and the phrase does not mark: the name of another host, and the causes that
  /// releases up to 0.5.0 wrote, which are the provider's line alone.
  var withoutProviderOutput: Response {
    switch self {
    case .status(var report):
      for index in report.groups.indices { report.groups[index].provider?.removeOutput() }
      return .status(report)
    case .events(let records): return .events(records.map(\.withoutProviderOutput))
    default: return self
    }
  }
}

extension ProviderReport {
  fileprivate mutating func removeOutput() {
    holder = nil
    guard let fault: Fault = failure else { return }
    failure?.cause = fault.kind.publicCause(fault.cause)
  }
}

extension ProviderReport.Fault.Kind {
  /// Keeps a cause only if all of it is Baton's own wording.
  fileprivate func publicCause(_ cause: String) -> String {
    if self == .throttled { return "the API throttles requests" }
    if self == .denied { return "the API refuses the credentials" }
    if self == .unreachable { return "the API does not answer" }
    let isOwn: Bool = ["exited with status ", "killed by signal ", "timed out after "].contains { (start: String) in
      cause.hasPrefix(start) && cause.dropFirst(start.count).allSatisfy { "0123456789. hmins".contains($0) }
    }
    return isOwn ? cause : "see `baton events` for the cause"
  }
}

extension EventRecord {
  fileprivate var withoutProviderOutput: EventRecord {
    guard kind == .provider else { return self }
    var record: EventRecord = self
    if let cause: String = fields["cause"] {
      let shown: String = ProviderReport.Fault.Kind(rawValue: fields["error"] ?? "").publicCause(cause)
      record.fields["cause"] = shown
      record.message = message.replacing(": \(cause)", with: ": \(shown)")
    }
    if let holder: String = fields["holder"], !holder.isEmpty {
      record.fields["holder"] = ""
      record.message = message.replacing(" at \(holder)", with: " at another host")
    }
    return record
  }
}
