// Decides what the probes and links of a master say about its clients: that they are down, or only that they may be.

import Base
import Election
import Health

/// The signs of trouble on this node.
struct Symptoms {
  let node: String
  /// The first of the attempts that have failed in a row.
  var firstFailures: [ProbeName: (time: Instant, isTimeout: Bool)] = [:]
  /// The probes that fail on all nodes together or for a host's trouble, by group. They may test something that clients
  /// do not need.
  var shared: [String: [String]] = [:]
  /// The probes that find the service full, by group.
  var full: [String: Set<String>] = [:]
  var silences: [String: LinkSilence] = [:]
  /// Further signs, such as a VIP that a standby cannot reach, by group.
  var others: [String: Uncertainties.Sign] = [:]

  /// Returns the health without the shared failures.
  func ownHealth(of group: String, _ health: GroupHealth) -> GroupHealth {
    shared[group].map { health.leavingOut($0) } ?? health
  }

  func deadLink(of group: String) -> Uncertainties.Sign? {
    guard let link = silences[group], link.isCertain else { return nil }
    return (link.period.lowerBound, OutageCause(.environment, "the link of \(link.interface) is silent on \(node)"))
  }

  func failure(of group: String, _ health: GroupHealth, at now: Instant) -> Uncertainties.Sign? {
    guard let fault = health.fault, let outcome = fault.outcome, let index = health.index(of: fault.name) else {
      return nil
    }
    let since: Instant = start(of: health.probes[index].specification, in: group) ?? now
    return (since, OutageCause.failure(of: fault.name, on: node, outcome: "\(outcome)"))
  }

  /// Returns why the clients may not be served.
  func uncertainty(of group: String, _ health: GroupHealth, at now: Instant) -> Uncertainties.Sign? {
    if let sign = others[group] { return sign }
    if let link = silences[group], !link.isCertain {
      return (link.period.lowerBound, OutageCause(.environment, "\(node) gets no answers on \(link.interface)"))
    }
    if full[group]?.contains(where: { health.index(of: $0) != nil }) == true {
      return (now, OutageCause(.software, "the service is full on \(node)"))
    }
    for probe in health.probes where probe.state == .failing {
      let name = probe.specification.name
      let since: Instant = start(of: probe.specification, in: group) ?? now
      if shared[group]?.contains(name) == true {
        let isOfHost: Bool = probe.specification.checksDisk || probe.specification.checksNetwork
        return (since, OutageCause(.unknown, "probe \(name) fails on \(isOfHost ? "master \(node)" : "all nodes")"))
      }
      if case .weight = probe.specification.consequence {
        return (since, OutageCause(.software, "weighted probe \(name) fails on master \(node)"))
      }
    }
    for probe in health.probes where probe.isExcused {
      guard let since = start(of: probe.specification, in: group) else { continue }
      let text: String = "probe \(probe.specification.name) fails on master \(node), but is excused"
      return (since, OutageCause(.software, text))
    }
    return nil
  }

  /// If an attempt timed out, the failure counts from the attempt's start.
  private func start(of probe: ProbeSpecification, in group: String) -> Instant? {
    guard let first = firstFailures[ProbeName(group: group, probe: probe.name)] else { return nil }
    return first.isTimeout ? first.time - probe.timeout : first.time
  }
}

extension GroupHealth.Probe {
  /// Whether the service has failed for long enough to count, and only a hook's grace or `debounce` keeps it passing.
  fileprivate var isExcused: Bool {
    state == .passing && judgement.streak >= specification.fall && specification.kind.testsService
      && specification.consequence != .ignore
  }
}
