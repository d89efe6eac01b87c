// Reads the keys that all `probes` share. The keys of each kind are read in `ProbeKinds`.

import Base
import Health
import Settings

extension Reader where Value == [DraftProbe] {
  static var probes: Reader {
    named("probe", count: 0...GroupSettings.maximumProbes, example: "http: { http: \"http://127.0.0.1/\" }") { name in
      .probe(name.value)
    }
  }
}

extension Reader where Value == DraftProbe {
  fileprivate static func probe(_ name: String) -> Reader {
    section("a probe's settings", example: "{ http: \"http://127.0.0.1:8080/health\" }") { map in
      let probe = ProbeSpecification.read(map, name: name)
      let weight = map.located("weight", .weight)
      let consequence = consequence(map, weight?.value)
      let peers = map.optional("peers", .peers)
      let whenFull: ProbeSpecification.WhenFull? = WhenFullKey.read(map, of: probe?.kind)
      guard var probe else { return nil }
      probe.whenFull = whenFull ?? (probe.kind.canFindFull ? .keep : .fail)
      probe.isWhenFullDefault = whenFull == nil
      checkPeers(map, probe.kind)
      probe.consequence = consequence
      probe.peers = peers
      return DraftProbe(
        specification: probe,
        position: map.position,
        weightPosition: weight?.position,
        onFailurePosition: map.keyPosition("on-failure"),
        peersPosition: map.keyPosition("peers")
      )
    }
  }

  /// A probe that peers run must target a service of this host that they can reach.
  private static func checkPeers(_ map: MappingReader, _ kind: ProbeSpecification.Kind) {
    guard let position = map.keyPosition("peers") else { return }
    guard let endpoint = kind.endpoint else {
      map.subject.diagnostics.error(
        at: position,
        "`peers` in \(map.subject.name): other nodes can only probe a network service",
        "remove it, or probe a port of `127.0.0.1`"
      )
      return
    }
    guard !endpoint.address.isLoopback else { return }
    map.subject.diagnostics.error(
      at: position,
      "`peers` in \(map.subject.name): \(quoted("\(endpoint.address)")) is the same target from every node",
      "write `\(endpoint.address.family == .v4 ? "127.0.0.1" : "::1")`, which other nodes replace with this node's "
        + "address"
    )
  }

  private static func consequence(_ map: MappingReader, _ weight: Int?) -> ProbeSpecification.Consequence {
    let reader = Reader<ProbeSpecification.Consequence>.scalar("`ineligible` or `ignore`") {
      (text) throws(UnreadableText) in
      switch text {
      case "ineligible": return .ineligible
      case "ignore": return .ignore
      default:
        throw UnreadableText(
          "expected `ineligible` or `ignore`, found \(quoted(text))",
          "to lower the priority instead, write `weight: -60`"
        )
      }
    }
    let onFailure = map.optional("on-failure", reader)
    if map.has("weight"), let position = map.keyPosition("on-failure") {
      map.subject.diagnostics.error(
        at: position,
        "\(map.subject.name) has both `on-failure` and `weight`",
        "keep `weight` to lower the priority, or `on-failure: ineligible` to give the group up"
      )
    }
    return weight.map { .weight(-$0) } ?? onFailure ?? .ineligible
  }
}

extension ProbeSpecification {
  /// Reads a probe's target, schedule and thresholds. Returns nil without a target, which has been reported.
  static func read(_ map: MappingReader, name: String) -> ProbeSpecification? {
    let kind = ProbeKind.read(map)
    let interval = map.optional("interval", .duration(in: .milliseconds(10) ... .seconds(3600)))
    let longest = interval ?? ProbeDefaults.interval
    // An unreadable interval says nothing about the timeout.
    let mayCheck = interval != nil || !map.has("interval")
    let bound = mayCheck ? longest : .seconds(3600)
    let timeout = map.optional("timeout", .duration(from: .milliseconds(1), within: bound))
    let fastInterval = map.optional("fast-interval", .duration(from: .milliseconds(10), within: bound))
    let rise: Int? = map.optional("rise", .integer(in: 1...100))
    let fall = map.optional("fall", .integer(in: 1...100)) ?? ProbeDefaults.fall
    let holdDown = holdDown(map)
    let debounce = map.located("debounce", .duration(in: .zero ... .seconds(60)))
    guard let kind else { return nil }
    var probe = ProbeSpecification(
      name: name,
      kind: kind,
      interval: longest,
      timeout: timeout ?? min(longest, ProbeDefaults.timeout),
      rise: rise ?? (kind.asksRole ? 1 : ProbeDefaults.rise),
      fall: fall,
      consequence: .ineligible
    )
    probe.fastInterval = fastInterval
    probe.holdDown = holdDown
    if rise == nil, kind.asksRoleOfRedis { probe.formerRise = ProbeDefaults.rise }
    guard let debounce else { return probe }
    if debounce.value > .zero, !kind.canBypassFall {
      map.subject.diagnostics.error(
        at: debounce.position,
        "`debounce` has no effect in \(map.subject.name), whose failures never bypass `fall`",
        "remove it, and raise `fall` to outlast a restart"
      )
    }
    probe.setDebounce(debounce.value)
    return probe
  }

  private mutating func setDebounce(_ time: Duration) {
    switch kind {
    case .watch(.process(let watch)): kind = .watch(.process(ProcessWatch(watch.source, debounce: time)))
    case .watch(.interface(let watch)): kind = .watch(.interface(InterfaceWatch(name: watch.name, debounce: time)))
    default: verdictDebounce = time
    }
  }

  private static func holdDown(_ map: MappingReader) -> HoldDown.Limits? {
    let range: ClosedRange<Duration> = .milliseconds(10) ... .seconds(86_400)
    let first = map.optional("hold-down", .duration(in: range))
    let longest = map.located("hold-down-max", .duration(in: range))
    guard let first else {
      if let longest, !map.has("hold-down") {
        map.subject.diagnostics.error(
          at: longest.position,
          "`hold-down-max` has no effect without `hold-down`",
          "add, for example, `hold-down: 1s`"
        )
      }
      return nil
    }
    if let longest, longest.value < first {
      map.subject.diagnostics.error(
        at: longest.position,
        "`hold-down-max` is shorter than `hold-down`, \(DurationText.format(first))",
        "write `\(DurationText.format(first))` or more"
      )
    }
    return HoldDown.Limits(first: first, longest: longest?.value ?? ProbeDefaults.longestHoldDown)
  }
}

extension Reader where Value == PeerRule {
  fileprivate static var peers: Reader {
    scalar("`both` or `either`") { (text) throws(UnreadableText) in
      guard let rule = PeerRule(rawValue: text) else {
        throw UnreadableText(
          "expected `both` or `either`, found \(quoted(text))",
          "with `both` the probe fails only if the peers agree, with `either` if this node or its peers see it fail"
        )
      }
      return rule
    }
  }
}

extension Reader where Value == Duration {
  /// Reads a probe's timeout or fast interval. Neither may exceed the interval.
  fileprivate static func duration(from shortest: Duration, within interval: Duration) -> Reader {
    let any = duration(in: shortest ... .seconds(3600), sensible: shortest...max(shortest, interval))
    return Reader { node, subject in
      guard let value = any.read(node, subject) else { return nil }
      guard value <= interval else {
        let longest = DurationText.format(interval)
        subject.expected("at most the probe's interval, \(longest)", found: node, "write \(quoted(longest)) or less")
        return nil
      }
      return value
    }
  }
}

extension Reader where Value == Int {
  /// What a failing probe adds to the priority: -254 to -1.
  fileprivate static var weight: Reader {
    Reader { node, subject in
      if case .scalar(let text) = node.content, let positive = Int(text), (1...254).contains(positive) {
        subject.expected(
          "a number from -254 to -1",
          found: node,
          "a failing probe lowers the priority: write `-\(positive)`"
        )
        return nil
      }
      return integer(in: -254 ... -1).read(node, subject)
    }
  }
}
