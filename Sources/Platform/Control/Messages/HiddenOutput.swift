// Hides those parts of a provider's output that `ProgramOutput` cannot find.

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
