// The events of the journal, as Docs/Reference/Events.md lists them.

import Balancing
import Base
import Cloud
import Connections
import Control
import Guardian
import Outages
import Probes
import System
import Testing

@testable import Agent
@testable import Election
@testable import Heartbeats
@testable import Journal

@Suite("Documents: events")
struct EventTableTests {
  @Test func events() throws {
    let documented = try DocumentTable.named("events").rows("Kind", "Level", "Fields").flatMap { row in
      row[1].split(separator: ", ").map {
        [plain(row[0]), String($0), codes(in: row[2]).sorted().joined(separator: " ")]
      }
    }
    let time = Timestamp(milliseconds: 0)
    let records =
      (sequence(first: firstEvent, next: event(after:)) + otherLevels).filter { $0 != .reconfigured }.map {
        $0.record(sequence: 1, at: time)
      }
      + hostEvents.map { $0.record(sequence: 1, at: time) }
    expectSame(
      documented,
      records.map { [$0.kind.rawValue, $0.level.rawValue, $0.fields.keys.sorted().joined(separator: " ")] }
    )
    #expect(Set(records.map(\.kind)) == Set(EventKind.known))
  }
}

private let firstEvent = Event.group("web", .transition(from: .backup, to: .master, term: 1, reason: .listened))

private let virtual = VirtualAddress(address: .init(v4: 0xc000_020a), prefixLength: 24, interface: "eth0")

/// Leads from the first event through one of each case, so that the compiler asks for a new one here.
private func event(after event: Event) -> Event? {
  switch event {
  case .group(let name, let event): groupEvent(after: event).map { .group(name, $0) } ?? .peerAlive(node: "beta")
  case .peerAlive: .peerRestarted(node: "beta")
  case .peerRestarted: .peerDead(node: "beta", silence: .seconds(1), challenges: 5)
  case .peerDead: .nearMiss(node: "beta", CloseCall(silence: .milliseconds(175), detectionTime: .milliseconds(181)))
  case .nearMiss: .peerLeft(node: "beta")
  case .peerLeft: .peerObituary(node: "beta")
  case .peerObituary: .linkChanged(interface: "eth0", isUp: true)
  case .linkChanged: .maintenance(on: true)
  case .maintenance: .late(.seconds(1))
  case .late: .stoodStill(.seconds(1), seenBy: "beta")
  case .stoodStill: timeout(after: nil)
  case .timeoutChanged: .leaseLost(.expired)
  case .leaseLost: .arbiterDisputed(ArbiterDispute(node: "beta", theirs: nil, own: StoreIdentity(cluster: 1, mark: 1)))
  case .arbiterDisputed: .reconfigured
  case .reconfigured:
    .configurationsDisagree(Disagreement(group: "web", node: 1, address: IPAddress(v4: 0xc000_020a)), node: "beta")
  case .configurationsDisagree: .defect("web does not settle")
  case .defect: nil
  }
}

private func groupEvent(after event: GroupEvent) -> GroupEvent? {
  switch event {
  case .transition: .handoverBegan(to: "beta", cause: .shutdown)
  case .handoverBegan: .handoverFailed(to: "beta", cause: "refused")
  case .handoverFailed: .drainBegan(to: "beta", limit: .seconds(30))
  case .drainBegan: .drainEnded(.deadline, finished: 3, left: 1, after: .seconds(30))
  case .drainEnded: .drainSkipped(cause: "beta does not forward")
  case .drainSkipped: .forwardingFailed(cause: "the set is full")
  case .forwardingFailed: .rideThrough(node: "beta", .began(.seconds(3)))
  case .rideThrough: .kept(though: .maintenance)
  case .kept: .movePending(PendingMove(node: "beta", cause: .noMaster))
  case .movePending: .masterSeen(node: "beta", term: 1)
  case .masterSeen: .vacant(for: .seconds(1))
  case .vacant: .rivalSeen(node: "beta")
  case .rivalSeen: .primary(.superseded(by: "beta"))
  case .primary(.superseded): .primary(.conflict(["alpha", "beta"]))
  case .primary(.conflict): .primary(.promoted)
  case .primary(.promoted): .primary(.forced)
  case .primary: .heartbeatsBlocked(node: "beta")
  case .heartbeatsBlocked: .unknownHolder(.zero)
  case .unknownHolder: .vipUnanswered(node: "beta", for: .seconds(2))
  case .vipUnanswered: .termRefused(node: "beta", term: .max)
  case .termRefused: .addressRepaired(virtual)
  case .addressRepaired:
    .addressClaimed(AddressConflict(address: virtual.address, owner: "02:00:00:00:00:01"), yields: true)
  case .addressClaimed: .promotionRefused(cause: "status 1")
  case .promotionRefused: .addressesFailed("add 192.0.2.10/24 on eth0: EPERM")
  case .addressesFailed: .addressFault(virtual, .ownAddress)
  case .addressFault: .probeChanged(probe: "http", of: nil, isPassing: true, detail: "passed")
  case .probeChanged: .probeWeighs(probe: "load", weight: -10)
  case .probeWeighs: .probeSeen(probe: "http", by: "beta", verdict: .passed)
  case .probeSeen: .serviceFull(probe: "http", isFull: true)
  case .serviceFull(_, isFull: true): .serviceFull(probe: "http", isFull: false)
  case .serviceFull: .failureFollows(probe: "http", masters: 2, wait: .seconds(10))
  case .failureFollows: .damped(losses: 2, for: .seconds(1))
  case .damped: .addressesDropped(MissingAddresses(named: AddressSpans(of: [virtual.address])), node: "beta")
  case .addressesDropped: nil
  }
}

/// Events whose level depends on what happened.
private let otherLevels: [Event] = [
  .group("web", .transition(from: .backup, to: .fault, term: 1, reason: .listened)),
  .group("web", .probeChanged(probe: "http", of: nil, isPassing: false, detail: "timeout")),
  .group("web", .probeSeen(probe: "http", by: "beta", verdict: .timeout)),
  .linkChanged(interface: "eth0", isUp: false),
  .group("web", .addressFault(virtual, nil)),
  .arbiterDisputed(nil),
  .group("web", .rideThrough(node: "beta", .returned(after: .seconds(1)))),
  .group("web", .rideThrough(node: "beta", .returned(after: nil))),
  .group("web", .rideThrough(node: "beta", .final(.timeout))),
  .group("web", .rideThrough(node: "beta", .final(.barred))),
  .group("web", .rideThrough(node: "beta", .cutOff(for: .seconds(1)))),
  timeout(after: .lateness), timeout(after: .silence(node: "beta")),
  .group("web", .movePending(nil)),
  .group("web", .drainEnded(.aborted("the lease is lost"), finished: 3, left: 1, after: .seconds(1))),
  .group("web", .drainSkipped(cause: "beta does not forward", isDefault: true)),
]

private let hostEvents: [HostEvent] = [
  .agentDied(
    CrashReport(
      pid: 1,
      end: .signal(9),
      noticed: .init(nanoseconds: 0),
      time: Timestamp(milliseconds: 0),
      held: true,
      took: .milliseconds(1),
      obituaries: 2,
      failures: [],
      restarts: 1
    )
  ),
  .guardian(.replaced(old: 1, end: .signal(9), new: 2, took: .milliseconds(1))),
  .guardian(.missing(old: 1, end: .signal(9), cause: "EAGAIN")),
  .hookRan(group: "web", hook: "master", run(succeeded: true)),
  .hookRan(group: "web", hook: "master", run(succeeded: false)),
  .hookSkipped(group: "web", hook: "master", term: 1, cause: "too many wait"),
  .program(group: "web", fault: "it is missing"), .program(group: "web", fault: nil),
  .gateRestored,
  // The journal has it in place of `Event.reconfigured`.
  .reloaded(by: "root", changes: []),
  .ownAddress(endpoint, .missing),
  .ownAddress(endpoint, nil),
  .heartbeats(from: endpoint, to: endpoint, .began(Errno(code: 1))),
  .heartbeats(from: endpoint, to: endpoint, .ended(count: 1)),
  .routing(.refused(entry, Errno(code: 101))),
  .routing(.remains(entry, Errno(code: 1))),
  .routing(.restored(entry)),
  .routing(.accepted(entry)),
  .service(service(.serverUp(server))),
  .service(service(.serverDown(server, .refused))),
  .service(service(.quorumLost(weight: 0, of: 1, sorryServer: nil))),
  .service(service(.quorumRegained(weight: 1, of: 1))),
  .service(service(.drainBegan(server, for: nil))),
  .shortage(NotRunCause(decoding: "EMFILE")),
  .provider(group: "web", .moved(isRepair: false, after: .seconds(1))), .provider(group: "web", .misplaced(.nowhere)),
  .provider(group: "web", .failed(ProviderFailure(.move, .denied, "bad token"))),
  .provider(group: "web", .recovered(.check)),
  .bgp(.established(peer: "192.0.2.1", families: [.v4])), .bgp(.down(peer: "192.0.2.1", nil)),
  .bgp(.announced(peer: "192.0.2.1", prefixes: 1)), .bgp(.speakerFailed("killed by signal 9")),
  outage(until: nil, isPlanned: false), outage(until: moment, isPlanned: false), outage(until: moment, isPlanned: true),
  outage(until: nil, isPlanned: false, isUncertain: true), outage(until: moment, isPlanned: false, isUncertain: true),
  .groupsAdded(["web"]), .groupRenamed("web", from: "shop"),
  .reset(group: "web", ResetCount(aborted: 1)),
  .started(version: "0.1.0", after: nil),
  .started(version: "0.1.0", after: FormerRun(aliveUntil: Timestamp(milliseconds: 0), end: .inOrder)),
  .started(version: "0.1.0", after: FormerRun(aliveUntil: Timestamp(milliseconds: 0), end: .withHost)),
  .arbiter(ArbiterState(endpoint: "192.0.2.1:2379", fault: "timed out")),
  .arbiter(ArbiterState(endpoint: "192.0.2.1:2379", fault: nil)),
  .strayEndpoints("the etcd endpoints belong to different clusters"),
  .strayEndpoints(nil),
  .clockSet(by: .seconds(1)), .drill(DrillMark(groups: ["web"], seconds: 60)), .drill(nil),
  .recorded("/var/lib/baton/flights/1.flight", because: "the agent died"),
  .action(ActionEvent(.handover(group: "web", to: nil), user: 900, isAdmitted: true)),
  .action(ActionEvent(.handover(group: "web", to: nil), user: 900, isAdmitted: false)),
]

private let moment = Instant(nanoseconds: 0)

private func timeout(after kind: Stall.Kind?) -> Event {
  let stall = kind.map { Stall($0, length: .milliseconds(450), end: moment) }
  return .timeoutChanged(TimeoutStatus(.seconds(1), shortest: .milliseconds(175), cause: stall))
}

private func outage(until: Instant?, isPlanned: Bool, isUncertain: Bool = false) -> HostEvent {
  let cause = OutageCause(.people, isPlanned: isPlanned, "handed over")
  return .outage(
    MeasuredOutage(groups: ["web"], from: moment, until: until, cause: cause, isUncertain: isUncertain),
    by: "alpha",
    at: moment
  )
}

private let server = RealServer(endpoint, port: 80, forwarding: .nat, weight: 1)

private func service(_ change: BalanceEvent) -> ServiceEvent {
  ServiceEvent(name: ServiceName(group: "web", service: "http"), change: change)
}

private let endpoint = IPAddress(v4: 0xc000_020a)
private let entry: RoutingEntry = {
  // The text is right.
  guard let entry = RoutingEntry("rule from 192.0.2.10 table 100") else { fatalError() }
  return entry
}()

private func run(succeeded: Bool) -> HookReport.Run {
  HookReport.Run(time: Timestamp(milliseconds: 0), succeeded: succeeded, result: "ended", tookMilliseconds: 1)
}
