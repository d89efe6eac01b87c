// The probe settings that must match on all nodes. The numbers of cases never change, and none is used again for
// something else.

import Base
import Protocols

extension ProbeSpecification: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    let rise: Int = formerRise ?? rise
    bytes.write(name, kind, interval, fastInterval, timeout, rise, fall, holdDown, consequence, peers?.rawValue)
    OptionalField("debounce", verdictDebounce, isUsed: verdictDebounce > .zero).write(to: &bytes)
    OptionalField("when-full", whenFull.rawValue, isUsed: whenFull != .fail && !isWhenFullDefault).write(to: &bytes)
  }
}

extension HoldDown.Limits: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(first, longest) }
}

extension ProbeSpecification.Consequence: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .ineligible: bytes.write(case: 1)
    case .weight(let weight): bytes.write(case: 2, weight)
    case .judged: bytes.write(case: 3)
    case .ignore: bytes.write(case: 4)
    }
  }
}

extension ProbeRule: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .probe(let name): bytes.write(case: 1, name)
    case .atLeast(let count, let rules): bytes.write(case: 2, count, rules)
    }
  }
}

extension ProbeSpecification.Kind: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    for byte in traits.tag { bytes.append(byte) }
    bytes.write(settings.fingerprint)
  }
}

extension ProcessWatch.Source: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .pidFile(let path, let name): bytes.write(case: 1, path, name)
    case .name(let name, let minimum): bytes.write(case: 2, name, minimum)
    }
  }
}

extension FileWatch.Rule: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .weight: bytes.write(case: 1)
    case .exists: bytes.write(case: 2)
    case .isAbsent: bytes.write(case: 3)
    }
  }
}

extension DiskWatch.Room: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .percent(let percent): bytes.write(case: 1, percent)
    case .bytes(let count): bytes.write(case: 2, Int(truncatingIfNeeded: count))
    }
  }
}

// MARK: Parts of several kinds

extension Target: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .endpoint(let endpoint): bytes.write(case: 1, endpoint)
    case .socket(let path): bytes.write(case: 2, path)
    }
  }
}

extension Exchange: Canonical {
  package func write(to bytes: inout CanonicalBytes) { bytes.write(send, expect) }
}

extension TLSSettings: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    bytes.write(serverName, verifies, authorities, identity?.certificate, identity?.key, expiryWarning)
  }
}

extension TextRule: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .contains(let text): bytes.write(case: 1, text)
    case .lacks(let text): bytes.write(case: 2, text)
    case .matches(let pattern): bytes.write(case: 3, pattern.text)
    case .lacksMatch(let pattern): bytes.write(case: 4, pattern.text)
    }
  }
}

extension HeaderRule: Canonical {
  package func write(to bytes: inout CanonicalBytes) {
    switch condition {
    case .present: bytes.write(case: 1, name)
    case .absent: bytes.write(case: 2, name)
    case .equals(let text): bytes.write(case: 3, name, text)
    case .differs(let text): bytes.write(case: 4, name, text)
    case .value(let rule): bytes.write(case: 5, name, rule)
    }
  }
}
