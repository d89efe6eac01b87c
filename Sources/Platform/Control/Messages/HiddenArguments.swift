// The arguments of `exec` probes and hooks, and the queries of URLs, may hold passwords, so only root gets them. Everybody else
// sees the program or the path alone, under the same keys.

extension Response {
  /// The answer for a user other than root.
  package var withoutArguments: Response {
    switch self {
    case .status(let report): return .status(report.withoutArguments)
    case .why(var report):
      report.group = report.group.withoutArguments
      return .why(report)
    case .stats(var report):
      report.status = report.status.withoutArguments
      return .stats(report)
    case .probes(var report):
      for index in report.groups.indices {
        report.groups[index].probes = report.groups[index].probes.map(\.withoutArguments)
      }
      return .probes(report)
    // The others name no program, or answer commands that only root may give.
    default: return self
    }
  }
}

extension StatusReport {
  package var withoutArguments: StatusReport {
    var report = self
    report.groups = groups.map(\.withoutArguments)
    return report
  }
}

extension GroupReport {
  fileprivate var withoutArguments: GroupReport {
    var report = self
    report.probes = probes.map(\.withoutArguments)
    report.hooks = hooks?.map { hook in
      var hook: HookReport = hook
      hook.command = hook.command.prefix(1).map { String($0.prefix { $0 != " " }) }
      return hook
    }
    return report
  }
}

extension ProbeReport {
  /// A path with a space in it is cut there too: it may be a command line written as one word.
  fileprivate var withoutArguments: ProbeReport {
    guard !kind.hasPublicArguments else { return self }
    var report = self
    switch kind {
    case .exec: report.target = targetPrefix(before: " ")
    case .http: report.target = targetPrefix(before: "?")
    // Nothing says which part of an unknown kind's target is secret.
    default: report.target = ""
    }
    return report
  }

  private func targetPrefix(before end: Unicode.Scalar) -> String {
    String(String.UnicodeScalarView(target.unicodeScalars.prefix { $0 != end }))
  }
}
