// Events of every kind and with every field that a release has listed, as the journal would have them.

import Balancing
import Base
import Cloud
import Connections
import Control
import Guardian
import Outages
import Probes
import System

@testable import Agent
@testable import Election
@testable import Heartbeats
@testable import Journal

let sampleRecords: [EventRecord] =
  events.map { $0.record(sequence: 1, at: time) } + hostEvents.map { $0.record(sequence: 1, at: time) }

private let time = Timestamp(milliseconds: 0)
private let address = IPAddress(v4: 0xc000_020a)
private let virtual = VirtualAddress(address: address, prefixLength: 24, interface: "eth0")
private let server = RealServer(address, port: 80, forwarding: .nat, weight: 1)

private let events: [Event] = [
  .group("web", .transition(from: .backup, to: .master, term: 1, reason: .listened)),
  .group("web", .handoverBegan(to: "beta", cause: .shutdown)),
  .group("web", .kept(though: .maintenance)),
  .group("web", .drainBegan(to: "beta", limit: .seconds(30))),
  .group("web", .drainEnded(.deadline, finished: 3, left: 1, after: .seconds(30))),
  .group("web", .rideThrough(node: "beta", .began(.seconds(3)))),
  .group("web", .rideThrough(node: "beta", .returned(after: .seconds(1)))),
  .group("web", .rideThrough(node: "beta", .final(.timeout))),
  .group("web", .primary(.superseded(by: "beta"))),
  .group("web", .primary(.conflict(["alpha", "beta"]))),
  .group("web", .movePending(PendingMove(node: "beta", cause: .noMaster))),
  .group("web", .masterSeen(node: "beta", term: 1)),
  .group("web", .vacant(for: .seconds(1))),
  .group("web", .heartbeatsBlocked(node: "beta")),
  .group("web", .unknownHolder(.zero)),
  .group("web", .vipUnanswered(node: "beta", for: .seconds(2))),
  .group("web", .termRefused(node: "beta", term: .max)),
  .group("web", .addressClaimed(AddressConflict(address: address, owner: "02:00:00:00:00:01"), yields: true)),
  .group("web", .addressFault(virtual, .ownAddress)),
  .group("web", .promotionRefused(cause: "status 1")),
  .peerDead(node: "beta", silence: .seconds(1), challenges: 5),
  .nearMiss(node: "beta", CloseCall(silence: .milliseconds(175), detectionTime: .milliseconds(181))),
  .group("web", .probeWeighs(probe: "load", weight: -10)),
  .group("web", .probeSeen(probe: "http", by: "beta", verdict: .passed)),
  .linkChanged(interface: "eth0", isUp: true),
  .maintenance(on: true),
  .stoodStill(.seconds(1), seenBy: "beta"),
  .timeoutChanged(
    TimeoutStatus(.seconds(1), shortest: .zero, cause: Stall(.silence(node: "beta"), length: .zero, end: moment))
  ),
  .leaseLost(.expired),
  .group("web", .damped(losses: 2, for: .seconds(1))),
  .group("web", .serviceFull(probe: "http", isFull: true)),
  .group("web", .failureFollows(probe: "http", masters: 2, wait: .seconds(10))),
  .configurationsDisagree(Disagreement(group: "web", node: 1, address: address), node: "beta"),
  .group("web", .addressesDropped(MissingAddresses(named: AddressSpans(of: [address])), node: "beta")),
  .arbiterDisputed(ArbiterDispute(node: "beta", theirs: nil, own: StoreIdentity(cluster: 1, mark: 1))),
  .defect("web does not settle"),
]

private let crash = CrashReport(
  pid: 1,
  end: .signal(9),
  noticed: .init(nanoseconds: 0),
  time: time,
  held: true,
  took: .milliseconds(1),
  obituaries: 2,
  failures: [],
  restarts: 1
)

private let hostEvents: [HostEvent] =
  [
    .agentDied(crash),
    .guardian(.replaced(old: 1, end: .signal(9), new: 2, took: .milliseconds(1))),
    .guardian(.missing(old: 1, end: .signal(9), cause: "EAGAIN")),
    .hookRan(group: "web", hook: "master", .init(time: time, succeeded: true, result: "ended", tookMilliseconds: 1)),
    .hookSkipped(group: "web", hook: "master", term: 1, cause: "too many wait"),
    .heartbeats(from: address, to: address, .began(Errno(code: 1))),
    .heartbeats(from: address, to: address, .ended(count: 1)),
    service(.serverDown(server, .refused)),
    service(.quorumRegained(weight: 1, of: 1)),
    service(.drainBegan(server, for: nil)),
    .program(group: "web", fault: nil),
    .reloaded(by: "root", changes: ["heartbeat.timeout"]),
    .shortage(NotRunCause(decoding: "EMFILE")),
    .started(version: "0.1.0", after: FormerRun(aliveUntil: time, end: .inOrder)),
    .arbiter(ArbiterState(endpoint: "192.0.2.1:2379", fault: "timed out")),
    .clockSet(by: .seconds(1)), .drill(DrillMark(groups: ["web"], seconds: 60)), .drill(nil),
    .recorded("/var/lib/baton/flights/1.flight", because: "the agent died"),
    .reset(group: "web", ResetCount(aborted: 1)),
    .action(ActionEvent(.handover(group: "web", to: nil), user: 900, isAdmitted: true)),
    .bgp(.down(peer: "192.0.2.1", nil)),
    .bgp(.announced(peer: "192.0.2.1", prefixes: 1)),
    .provider(group: "web", .moved(isRepair: false, after: .seconds(1))),
    .provider(group: "web", .misplaced(.nowhere)),
    .provider(group: "web", .failed(ProviderFailure(.move, .denied, "bad token"))),
    .outage(outage(isUncertain: false), by: "alpha", at: moment),
    .outage(outage(isUncertain: true), by: "alpha", at: moment),
    .groupRenamed("web", from: "shop"),
  ] + routingEvents

private let moment = Instant(nanoseconds: 0)

private func outage(isUncertain: Bool) -> MeasuredOutage {
  let cause = OutageCause(.people, isPlanned: true, "handed over")
  return MeasuredOutage(groups: ["web"], from: moment, until: moment, cause: cause, isUncertain: isUncertain)
}

private let routingEvents: [HostEvent] =
  RoutingEntry("rule from 192.0.2.10 table 100").map { [.routing(.refused($0, Errno(code: 101)))] } ?? []

private func service(_ change: BalanceEvent) -> HostEvent {
  .service(ServiceEvent(name: ServiceName(group: "web", service: "http"), change: change))
}
