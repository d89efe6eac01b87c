// What a scenario does to the world, line by line.

import Base

extension World {
  /// Lives through the whole scenario, or up to the first broken promise.
  package func run() {
    for command in scenario.commands {
      guard violation == nil else { return }
      apply(command)
    }
    // Counting all that a node is made of costs as much as a short history.
    if violation == nil, scenario.seed % 8 == 1 { checkSizes() }
  }

  /// Does what one line says. What does not make sense just now, such as starting an agent that runs, does nothing.
  package func apply(_ command: Command) {
    switch command {
    case .advance(let span): return run(for: span)
    case .skip(let span): return skip(span)
    case .mark:
      checks.hiccups.setMark(self)
      return checks.promises.setMark(self)
    case .expect(let expectation):
      if let (check, text) = complaint(expectation) { violate(check, text) }
      return
    case .await(let expectation, let span): return wait(for: expectation, within: span)
    case .judge(let isStrict): return judge.conclude(isStrict: isStrict, self)
    case .recover(let outage, let failback): return recover(usualOutage: outage, usualFailback: failback)
    default: break
    }
    remark("\(command)")
    if case .inflict(let fault, let victim) = command { return injector.inflict(fault, on: victim, self) }
    if let host = command.host, hosts[host].isAsleep {
      switch command {
      // A reload edits the file of all hosts, which `Scenario.lastPlan` relies on.
      case .powerOff, .reload: break
      default: return
      }
    }
    checks.willApply(command, self)
    if case .connect(let group, let span) = command { return connect(to: group, for: span) }
    if command != .calm { isCalm = false }
    applyToAgent(command)
    applyToHost(command)
    applyToNetwork(command)
    judge.didApply(command, self)
  }

  private func applyToAgent(_ command: Command) {
    switch command {
    case .start(let host): start(host)
    case .crash(let host): crash(host)
    case .stop(let host): signal(.stop, host)
    case .pause(let host, let span): pause(host, for: span)
    case .resume(let host): resume(host)
    case .late(let host, let span): hosts[host].lateness = .zero...span
    case .stall(let host, let perMille, let span): hosts[host].stall = (perMille, span)
    case .trap(let host, let side, let kind, let deed): hosts[host].traps.append((side, kind, deed))
    case .crashGuardian(let host): crashGuardian(host)
    case .pauseGuardian(let host, let span): pauseGuardian(host, for: span)
    case .handover(let host, let group, let target): handover(host, group, target)
    case .force(let host, let group, let target): handover(host, group, target, isForced: true)
    case .maintenance(let host, let on, let span):
      let until = span.map { hosts[host].clock.time(at: now) + $0 }
      give(.input(.maintenance(on: on, until: until)), to: host)
    case .reload(let host, let change): reload(host, change)
    case .upgrade(let host, let isNext): hosts[host].isOfNextVersion = isNext
    case .calm: calm()
    default: break
    }
  }

  private func applyToHost(_ command: Command) {
    switch command {
    case .powerOff(let host): powerOff(host)
    case .suspend(let host, let span): suspend(host, for: span)
    case .freeze(let host, let span): suspend(host, for: span, withClock: true)
    case .clock(let host, let ppm):
      hosts[host].clock.setRate(ppm: ppm, at: now)
      hosts[host].agent?.armed = nil
      // The timers are set by the new rate.
      give(.input(.timer), to: host)
      hosts[host].guardian?.armed = nil
      guardianLooks(host)
    case .link(let host, let interface, let isUp): setLink(interface, isUp: isUp, on: host)
    case .ownAddresses(let host, let areThere): setOwnAddresses(areThere, host)
    case .unknownMACs(let host, let isOn): hosts[host].lacksMACs = isOn
    case .kernel(let host, let fault): setFault(fault, host)
    case .drainFault(let host, let fault): setDrainFault(fault, host)
    case .session(let host, let isUp, let router): setSession(isUp: isUp, with: router, host)
    case .deleteAddress(let host, let group): deleteAddress(of: group, on: host)
    case .load(let host, let load): hosts[host].load = load
    case .hooks(let host, let hooks): hosts[host].hooks = hooks
    case .probe(let host, let group, let name, let service, let asker):
      guard hosts[host].services.indices.contains(group) else { return }
      let probe = name == "load" ? 1 : 0
      if let asker {
        hosts[host].services[group][probe].seen[asker] = service
      } else {
        hosts[host].services[group][probe] = LocalService(state: service, since: now)
      }
      checks.allUnhealthy.serviceChanged(self)
      servicesChanged(on: host)
    case .database(let host, let group, let step):
      databases.apply(step, at: GroupOnHost(host: host, group: group))
      // The checks know only healthy and unhealthy services.
      let service: Command.Service = databases.isPrimary(GroupOnHost(host: host, group: group)) == true ? .well : .ill
      let change = Command.probe(host, group: group, name: "http", service, by: nil)
      checks.willApply(change, self)
      applyToHost(change)
    default: break
    }
  }

  private func setFault(_ fault: Command.KernelFault, _ host: Int) {
    switch fault {
    case .refusesToAdd(let count): hosts[host].kernel.refusedAdditions = count
    case .refusesToRemove(let count): hosts[host].kernel.refusedRemovals = count
    case .refusesGate(let count): hosts[host].kernel.refusedGates = count
    case .losesAnswers(let count): hosts[host].kernel.lostAnswers = count
    case .losesGateAnswers(let count): hosts[host].kernel.lostGateAnswers = count
    case .slow(let span):
      hosts[host].kernel.delay = .microseconds(100)...max(span, .microseconds(100))
      if span > timing.kernelTimeout(forAddresses: 0) { checks.outages.refused(host, self) }
    case .slowGate(let span): hosts[host].kernel.gateDelay = span
    case .silent(let span):
      hosts[host].kernel.silentUntil = max(hosts[host].kernel.silentUntil, now + span.nanoseconds)
      queue.schedule(.look, at: hosts[host].kernel.silentUntil)
      // To its agent that may come to a refusal.
      checks.outages.refused(host, self)
      checks.handovers.refused(host, self)
    }
  }

  private func applyToNetwork(_ command: Command) {
    switch command {
    case .cut(let some, let others, let path, let bothWays):
      for a in some where a < hosts.count {
        for b in others where a != b && b < hosts.count {
          setCut(true, a, b, path)
          if bothWays { setCut(true, b, a, path) }
        }
      }
    case .block(let some, let others, let bothWays):
      for a in some where a < hosts.count {
        for b in others where a != b && b < hosts.count {
          network.block(from: a, to: b)
          if bothWays { network.block(from: b, to: a) }
        }
      }
    case .port(let host, let trouble, let isOn):
      setPort(
        of: host,
        isOn ? hosts[host].port.troubles.union([trouble]) : hosts[host].port.troubles.subtracting([trouble])
      )
    case .heal: heal()
    case .arbiter(let fault): apply(fault)
    case .weather(let from, let to, let path, let weather):
      for a in hosts.indices where from == nil || from == a {
        for b in hosts.indices where a != b && (to == nil || to == b) {
          for route in 0..<scenario.plan.paths where path == nil || path == route {
            network.setWeather(weather, on: DirectedPath(from: a, to: b, path: route))
          }
        }
      }
    case .attack(let attack, let host, let count): self.attack(attack, on: host, count: count)
    default: break
    }
  }

  private func setCut(_ isCut: Bool, _ from: Int, _ to: Int, _ path: Int?) {
    for route in 0..<scenario.plan.paths where path == nil || path == route {
      network.setCut(isCut, on: DirectedPath(from: from, to: to, path: route))
    }
  }

  private func heal() {
    for a in hosts.indices {
      if !hosts[a].port.troubles.isEmpty { setPort(of: a, []) }
      for b in hosts.indices where a != b { setCut(false, a, b, nil) }
    }
  }

  private func handover(_ host: Int, _ group: Int, _ target: Int?, isForced: Bool = false) {
    requests += 1
    checks.promises.asked(requests, host, self)
    judge.operators.asked(requests, for: group)
    let first = WireID(name: Plan.groupName(group))
    let id = hosts[host].agent?.node.groups.map(\.id).first { Plan.id(of: $0) == first } ?? first
    let name: String? = target.map { Plan.names[$0] }
    give(
      .input(.handover(request: requests, group: id, to: name, isForced: isForced)),
      to: host
    )
  }

  // MARK: The configuration

  private func reload(_ host: Int?, _ change: Command.Change) {
    var new = plan
    new.change(change)
    // A file that is refused leaves the old one in force.
    guard (try? new.settings()) != nil else { return }
    plan = new
    for index in hosts.indices where host == nil || host == index { signal(.reload, index) }
    // Some of the groups that are looked at now may have been held before.
    look()
  }

  /// A host's agent reads the file, if that has changed.
  func readPlan(_ host: Int) {
    guard hosts[host].plan != plan, hosts[host].agent != nil, let settings = try? settings(of: host, plan) else {
      return
    }
    hosts[host].plan = plan
    // Peers and paths may have changed.
    hosts[host].agent?.obituaries = []
    hosts[host].agent?.owesPlan = true
    watchLinks(of: settings, on: host)
    reportHardwareAddresses(of: host)
    give(.input(.reconfigure(settings)), to: host)
  }

  // MARK: Calm

  /// Ends everything that is wrong.
  private func calm() {
    isCalm = true
    plan.strangers = []
    heal()
    apply(Command.ArbiterFault.heal)
    arbiter.silentUntil = min(arbiter.silentUntil, now)
    applyToNetwork(.weather(from: nil, to: nil, path: nil, Weather()))
    for host in hosts.indices {
      // What made it late until now may still show.
      if hosts[host].isHeldUp || hosts[host].kernel.silentUntil > now { hosts[host].lastUnattended = now }
      hosts[host].lateness = SimulatedHost.usualLateness
      hosts[host].stall = (0, .zero)
      hosts[host].traps = []
      hosts[host].load = .normal
      hosts[host].forwarder.fault = .none
      if !routers.speakers[host].refusing.isEmpty { schedule(.look, in: .zero) }
      routers.speakers[host].refusing = []
      hosts[host].hooks = .quick(.milliseconds(5))
      hosts[host].services = hosts[host].services.map { $0.map { _ in LocalService() } }
      for group in hosts[host].services.indices
      where databases.isPrimary(GroupOnHost(host: host, group: group)) == false {
        hosts[host].services[group][0].state = .ill
      }
      hosts[host].kernel.delay = .microseconds(100)...(.microseconds(300))
      (hosts[host].kernel.refusedAdditions, hosts[host].kernel.refusedRemovals) = (0, 0)
      (hosts[host].kernel.refusedGates, hosts[host].kernel.lostAnswers) = (0, 0)
      (hosts[host].kernel.lostGateAnswers, hosts[host].kernel.gateDelay) = (0, .zero)
      hosts[host].floodEnds = min(hosts[host].floodEnds, now)
      hosts[host].kernel.silentUntil = min(hosts[host].kernel.silentUntil, now)
      if let operation = hosts[host].kernel.operations.first {
        schedule(.kernelDone(host: host, number: operation.number), in: .microseconds(200))
      }
      if hosts[host].isAsleep { wakeUp(host, hosts[host].agent?.pauses ?? 0) }
      if hosts[host].clock.ppm.magnitude > 5000 { applyToHost(.clock(host, ppm: 0)) }
      guardianGoesOn(host)
      if let incarnation = hosts[host].agent?.incarnation { takeOver(host, incarnation) }
      resume(host)
      for interface in hosts[host].linksDown { setLink(interface, isUp: true, on: host) }
      if !hosts[host].hasAddresses { setOwnAddresses(true, host) }
      start(host)
      readPlan(host)
      give(.input(.maintenance(on: false, until: nil)), to: host)
    }
  }

  /// Nothing that a node keeps grows with time: what it is made of is bounded by its configuration.
  private func checkSizes() {
    for host in hosts.indices {
      guard let node = hosts[host].agent?.node else { continue }
      let (nodes, paths, groups) = (plan.nodes, plan.paths, max(plan.groups, 4))
      let bound = 1000 + 400 * nodes * (1 + paths) + 400 * groups * (1 + nodes)
      let size = NodeCheck.size(of: node)
      if size > bound { violate("Memory", "\(Plan.names[host]) keeps \(size) values, more than \(bound)") }
    }
  }
}
