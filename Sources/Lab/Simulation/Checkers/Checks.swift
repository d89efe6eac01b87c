// What must hold, checked from outside: by who answers, by what is on the wire, and by what agents say in public. Each
// check has a file of its own and none of them shares a line with what it checks.

import Heartbeats

/// A group on a host.
struct GroupOnHost: Hashable {
  let host: Int
  let group: Int
}

/// All checks of one world.
struct Checks {
  let answers: AnswerCheck
  let nodes: NodeCheck
  let events = EventCheck()
  let promises = PromiseCheck()
  let outages: OutageCheck
  let handovers: HandoverCheck
  let wire: WireLog
  let terms: TermCheck
  let reasons = ReasonCheck()
  let allUnhealthy = AllUnhealthyCheck()
  let blocked = BlockedCheck()
  let drains = DrainCheck()
  let routes = RouteCheck()
  let rivals = RivalCheck()
  let anycast = AnycastCheck()
  let manual = ManualCheck()
  let returns = ReturnCheck()
  let hiccups = HiccupCheck()
  let authenticity = AuthenticityCheck()

  init(hosts: Int) {
    answers = AnswerCheck(hosts: hosts)
    nodes = NodeCheck(hosts: hosts)
    outages = OutageCheck(hosts: hosts)
    handovers = HandoverCheck(hosts: hosts)
    wire = WireLog(hosts: hosts)
    terms = TermCheck(hosts: hosts)
  }

  /// A command is about to run.
  func willApply(_ command: Command, _ world: World) {
    drains.willApply(command, world)
    anycast.look(world)
    // A client excuses nothing.
    if case .connect = command { return }
    promises.willDisturb(world)
    outages.willApply(command, world)
    handovers.willApply(command, world)
    answers.willApply(command, world)
    wire.willApply(command, world)
    allUnhealthy.disturb(command, world)
    blocked.willApply(command, world)
    manual.willApply(command, world)
  }

  /// A host puts something onto the wire.
  func says(_ heartbeat: Heartbeat, _ host: Int, _ world: World) {
    wire.said(heartbeat, host, world)
    terms.says(heartbeat, host, world)
  }
}
