// Commands as text: the writing half. `CommandParser.swift` is the reading half.

extension Command: CustomStringConvertible {
  package var description: String {
    switch self {
    case .advance(let span): "advance \(span.spelled)"
    case .skip(let span): "skip \(span.spelled)"
    case .start(let host): "start \(name(host))"
    case .crash(let host): "crash \(name(host))"
    case .stop(let host): "stop \(name(host))"
    case .pause(let host, let span): "pause \(name(host))" + (span.map { " \($0.spelled)" } ?? "")
    case .resume(let host): "resume \(name(host))"
    case .late(let host, let span): "late \(name(host)) \(span.spelled)"
    case .stall(let host, let perMille, let span): "stall \(name(host)) \(perMille)/1000 \(span.spelled)"
    case .trap(let host, let side, let kind, let deed):
      "trap \(name(host)) \(side.rawValue) \(kind.rawValue): \(deed)"
    case .crashGuardian(let host): "crash-guardian \(name(host))"
    case .pauseGuardian(let host, let span): "pause-guardian \(name(host))" + (span.map { " \($0.spelled)" } ?? "")
    case .powerOff(let host): "poweroff \(name(host))"
    case .suspend(let host, let span): "suspend \(name(host)) \(span.spelled)"
    case .freeze(let host, let span): "freeze \(name(host)) \(span.spelled)"
    case .clock(let host, let ppm): "clock \(name(host)) \(ppm)ppm"
    case .link(let host, let interface, let isUp): "link \(name(host)) \(interface) \(isUp ? "up" : "down")"
    case .ownAddresses(let host, let areThere): "addresses \(name(host)) \(areThere ? "on" : "off")"
    case .kernel(let host, let fault): "kernel \(name(host)) \(fault)"
    case .unknownMACs(let host, let isOn): "unknown-macs \(name(host)) \(isOn ? "on" : "off")"
    case .drainFault(let host, let fault): "drain-fault \(name(host)) \(fault.rawValue)"
    case .session(let host, let isUp, let router):
      "session \(name(host)) \(isUp ? "up" : "down")" + (router.map { " \($0)" } ?? "")
    case .connect(let group, let span): "connect \(Plan.groupName(group)) \(span.spelled)"
    case .deleteAddress(let host, let group): "delete \(name(host)) \(Plan.groupName(group))"
    case .hooks(let host, .quick(let span)): "hooks \(name(host)) quick \(span.spelled)"
    case .hooks(let host, .refusing(let span)): "hooks \(name(host)) refuse \(span.spelled)"
    case .hooks(let host, .restarting(let span)): "hooks \(name(host)) restart \(span.spelled)"
    case .hooks(let host, .launching(let span)): "hooks \(name(host)) launch \(span.spelled)"
    case .hooks(let host, .hanging(let isTold)): "hooks \(name(host)) \(isTold ? "hang" : "lost")"
    case .probe(let host, let group, let probe, let service, let asker):
      "probe \(name(host)) \(Plan.groupName(group)) \(probe) \(service.rawValue)"
        + (asker.map { " seen \(name($0))" } ?? "")
    case .cut(let some, let others, let path, let bothWays):
      "cut \(names(some)) \(bothWays ? "|" : ">") \(names(others))" + (path.map { " path \($0)" } ?? "")
    case .block(let some, let others, let bothWays): "block \(names(some)) \(bothWays ? "|" : ">") \(names(others))"
    case .load(let host, let load): "load \(name(host)) \(load.rawValue)"
    case .port(let host, let trouble, let isOn): "port \(name(host)) \(trouble.rawValue) \(isOn ? "on" : "off")"
    case .heal: "heal"
    case .inflict(let fault, let victim): "inflict \(fault) on \(victim)"
    case .judge(let isStrict): isStrict ? "judge" : "judge promises"
    case .recover(let outage, let failback): "recover \(outage.spelled) \(failback.spelled)"
    case .arbiter(.cut(let host)): "arbiter cut \(name(host))"
    case .arbiter(.heal): "arbiter heal"
    case .arbiter(.slow(let span)): "arbiter slow \(span.spelled)"
    case .arbiter(.late(let host, let span)): "arbiter late \(name(host)) \(span.spelled)"
    case .arbiter(.silent(let span)): "arbiter silent \(span.spelled)"
    case .arbiter(.restart): "arbiter restart"
    case .weather(let from, let to, let path, let weather):
      "weather" + (from.flatMap { from in to.map { " \(name(from)) > \(name($0))" } } ?? "")
        + (path.map { " path \($0)" } ?? "") + "\(weather)"
    case .handover(let host, let group, let target):
      "handover \(name(host)) \(Plan.groupName(group))" + (target.map { " to \(name($0))" } ?? "")
    case .force(let host, let group, let target): "force \(name(host)) \(Plan.groupName(group)) to \(name(target))"
    case .database(let host, let group, let step): "database \(name(host)) \(Plan.groupName(group)) \(step.rawValue)"
    case .maintenance(let host, let on, let span):
      "maintenance \(name(host)) \(on ? "on" : "off")" + (span.map { " \($0.spelled)" } ?? "")
    case .reload(let host, let change): "reload \(host.map(name) ?? "all") \(change)"
    case .upgrade(let host, let isNext): "\(isNext ? "upgrade" : "downgrade") \(name(host))"
    case .attack(let attack, let host, let count): "\(attack.rawValue) \(name(host)) \(count)"
    case .calm: "calm"
    case .mark: "mark"
    case .expect(let expectation): "expect \(expectation)"
    case .await(let expectation, let span): "await \(span.spelled) \(expectation)"
    }
  }

  private func name(_ host: Int) -> String { Plan.names[host] }

  private func names(_ hosts: [Int]) -> String { hosts.map(name).joined(separator: " ") }
}

extension Command.KernelFault: CustomStringConvertible {
  package var description: String {
    switch self {
    case .refusesToAdd(let count): "refuse-add \(count)"
    case .refusesToRemove(let count): "refuse-remove \(count)"
    case .refusesGate(let count): "refuse-gate \(count)"
    case .losesAnswers(let count): "lose-answer \(count)"
    case .losesGateAnswers(let count): "lose-gate-answer \(count)"
    case .slow(let span): "slow \(span.spelled)"
    case .slowGate(let span): "slow-gate \(span.spelled)"
    case .silent(let span): "silent \(span.spelled)"
    }
  }
}

extension Command.Change: CustomStringConvertible {
  package var description: String {
    switch self {
    case .comment: "comment"
    case .priority(let host, let priority): "priority \(Plan.names[host]) \(priority)"
    case .interval(let interval): "interval \(interval.spelled)"
    case .preempt(let isOn): "preempt \(isOn ? "on" : "off")"
    case .addresses(let count): "addresses \(count)"
    case .groups(let count): "groups \(count)"
    case .quorum(let isOn): "quorum \(isOn ? "on" : "off")"
    case .drain(let isOn): "drain \(isOn ? "on" : "off")"
    case .anycast(let isOn): "anycast \(isOn ? "on" : "off")"
    case .routers(let count): "routers \(count)"
    case .names(let areNew): "new-names \(areNew ? "on" : "off")"
    case .manual(let host, let listed): "file \(Plan.names[host]) manual" + listed.map { " \(Plan.names[$0])" }.joined()
    case .moved(let areMoved): "moved-addresses \(areMoved ? "on" : "off")"
    case .node(let host, let isKnown): "node \(Plan.names[host]) \(isKnown ? "on" : "off")"
    }
  }
}

extension Command.Expectation: CustomStringConvertible {
  package var description: String {
    switch self {
    case .answering(let group, let hosts): "\(Plan.groupName(group)) on \(names(hosts))"
    case .draining(let group, let hosts): "\(Plan.groupName(group)) drains on \(names(hosts))"
    case .routed(let group, let hosts): "\(Plan.groupName(group)) routed to \(names(hosts))"
    case .unreachable(let group, let span): "\(Plan.groupName(group)) unreachable <= \(span.spelled)"
    case .resets(let group, let count): "\(Plan.groupName(group)) resets \(count)"
    case .kept(let group): "\(Plan.groupName(group)) kept"
    case .settled(let best): best ? "settled best" : "settled"
    case .outage(let group, let span): "\(Plan.groupName(group)) outage <= \(span.spelled)"
    case .hooked(let group, let host): "\(Plan.groupName(group)) hooked \(Plan.names[host])"
    case .quiet: "quiet"
    }
  }

  private func names(_ hosts: [Int]) -> String {
    hosts.isEmpty ? "nobody" : hosts.map { Plan.names[$0] }.joined(separator: " ")
  }
}

extension Weather: CustomStringConvertible {
  /// What differs from good weather, each with a space before it.
  package var description: String {
    let good = Weather()
    var text = ""
    if loss != good.loss { text += " loss \(percent(loss))" }
    if burst != good.burst { text += " burst \(burst.spelled)" }
    if delay != good.delay { text += " delay \(delay.lowerBound.spelled)..\(delay.upperBound.spelled)" }
    if duplication != good.duplication { text += " duplicate \(percent(duplication))" }
    if corruption != good.corruption { text += " corrupt \(percent(corruption))" }
    if let largest { text += " largest \(largest)" }
    return text.isEmpty ? " good" : text
  }

  private func percent(_ share: Double) -> String { "\(Int((share * 100).rounded()))%" }
}
