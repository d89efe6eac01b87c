// The probe settings that must match on all nodes. The numbers of cases never change, and none is used again for
// something else.

import Base
import Health
import Protocols

extension ProbeSpecification: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    let rise: Int = formerRise ?? rise
    bytes.write(name, kind, interval, fastInterval, timeout, rise, fall, holdDown, consequence, peers?.rawValue)
    OptionalField("debounce", verdictDebounce, isUsed: verdictDebounce > .zero).write(to: &bytes)
    OptionalField("when-full", whenFull.rawValue, isUsed: whenFull != .fail).write(to: &bytes)
  }
}

extension HoldDown.Limits: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(first, longest) }
}

extension ProbeSpecification.Consequence: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .ineligible: bytes.write(case: 1)
    case .weight(let weight): bytes.write(case: 2, weight)
    case .judged: bytes.write(case: 3)
    case .ignore: bytes.write(case: 4)
    }
  }
}

extension ProbeRule: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .probe(let name): bytes.write(case: 1, name)
    case .atLeast(let count, let rules): bytes.write(case: 2, count, rules)
    }
  }
}

extension ProbeSpecification.Kind: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .tcp(let probe): bytes.write(case: 1, probe.target, probe.exchange, probe.isHeld)
    case .udp(let probe): bytes.write(case: 2, probe.endpoint, probe.exchange)
    case .dns(let probe):
      bytes.write(
        case: 3,
        probe.endpoint,
        "\(probe.name)",
        probe.type.rawValue,
        probe.expectedCode.rawValue,
        probe.expectedAddresses
      )
    case .redis(let probe):
      let tls = OptionalField("tls", probe.tls, isUsed: probe.tls != nil)
      bytes.write(case: 4, probe.target, probe.user, probe.passwordFile, probe.role?.rawValue, tls)
    case .postgres(let probe):
      let login = Fields(probe.passwordFile, probe.tls, probe.role?.rawValue, probe.isHeld)
      let isUsed: Bool = probe.logsIn || probe.tls != nil || !probe.isHeld
      bytes.write(case: 5, probe.target, probe.user, probe.database, OptionalField("login", login, isUsed: isUsed))
    case .mysql(let probe):
      bytes.write(case: 10, probe.target, probe.user, probe.passwordFile, probe.tls)
      bytes.write(probe.role?.rawValue, probe.galera?.rawValue, probe.isHeld)
    case .http(let probe):
      bytes.write(
        case: 6,
        probe.endpoint,
        probe.socket,
        probe.tls,
        probe.method,
        probe.path,
        probe.host,
        probe.expectedStatus,
        probe.expectedHeaders,
        probe.expectedBody,
        probe.maximumBody,
        OptionalField("role", probe.role?.rawValue ?? "", isUsed: probe.role != nil)
      )
    case .exec(let probe): bytes.write(case: 7, probe.arguments, probe.user)
    case .grpc(let probe): bytes.write(case: 8, probe.target, probe.tls, probe.authority, probe.service)
    case .watch(let watch): bytes.write(case: 9, watch)
    }
  }
}

extension Watch: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .process(let watch): bytes.write(case: 1, watch.source, watch.debounce)
    case .interface(let watch): bytes.write(case: 2, watch.name, watch.debounce)
    case .gateway(let watch):
      bytes.write(case: 3, watch.targets, watch.atLeast, watch.method?.rawValue, watch.interface)
    case .file(let watch): bytes.write(case: 4, watch.path, watch.rule)
    case .disk(let watch): bytes.write(case: 5, watch.path, watch.free, watch.isWritable)
    case .listener(let watch):
      bytes.write(case: 6, watch.address, Int(watch.port), watch.transport.rawValue)
    }
  }
}

extension ProcessWatch.Source: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .pidFile(let path, let name): bytes.write(case: 1, path, name)
    case .name(let name, let minimum): bytes.write(case: 2, name, minimum)
    }
  }
}

extension FileWatch.Rule: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .weight: bytes.write(case: 1)
    case .exists: bytes.write(case: 2)
    case .isAbsent: bytes.write(case: 3)
    }
  }
}

extension DiskWatch.Room: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .percent(let percent): bytes.write(case: 1, percent)
    case .bytes(let count): bytes.write(case: 2, Int(truncatingIfNeeded: count))
    }
  }
}

// MARK: Parts of several kinds

extension Target: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .endpoint(let endpoint): bytes.write(case: 1, endpoint)
    case .socket(let path): bytes.write(case: 2, path)
    }
  }
}

extension Exchange: Canonical {
  func write(to bytes: inout CanonicalBytes) { bytes.write(send, expect) }
}

extension TLSSettings: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    bytes.write(serverName, verifies, authorities, identity?.certificate, identity?.key, expiryWarning)
  }
}

extension TextRule: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch self {
    case .contains(let text): bytes.write(case: 1, text)
    case .lacks(let text): bytes.write(case: 2, text)
    case .matches(let pattern): bytes.write(case: 3, pattern.text)
    case .lacksMatch(let pattern): bytes.write(case: 4, pattern.text)
    }
  }
}

extension HeaderRule: Canonical {
  func write(to bytes: inout CanonicalBytes) {
    switch condition {
    case .present: bytes.write(case: 1, name)
    case .absent: bytes.write(case: 2, name)
    case .equals(let text): bytes.write(case: 3, name, text)
    case .differs(let text): bytes.write(case: 4, name, text)
    case .value(let rule): bytes.write(case: 5, name, rule)
    }
  }
}
