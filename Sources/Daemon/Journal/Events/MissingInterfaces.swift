// The election treats a missing interface like one without a carrier. The remedies differ, so reports tell them apart.

import Election

extension Ineligibility {
  package func marking(missing: Set<String>) -> Ineligibility {
    guard case .linkDown(let interface, _) = self else { return self }
    return .linkDown(interface: interface, isMissing: missing.contains(interface))
  }
}

extension Reason {
  package func marking(missing: Set<String>) -> Reason {
    if case .ineligible(let cause) = self { .ineligible(cause.marking(missing: missing)) } else { self }
  }
}

extension Event {
  package func marking(isMissing: (String) -> Bool) -> Event {
    switch self {
    case .linkChanged(let interface, false, _):
      return .linkChanged(interface: interface, isUp: false, isMissing: isMissing(interface))
    case .group(let group, .transition(let from, let to, let term, .ineligible(.linkDown(let interface, _)))):
      let cause: Ineligibility = .linkDown(interface: interface, isMissing: isMissing(interface))
      return .group(group, .transition(from: from, to: to, term: term, reason: .ineligible(cause)))
    default: return self
    }
  }
}
