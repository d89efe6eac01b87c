import Base
import Control
import Testing

@Suite("Event payloads survive the journal")
struct EventPayloadTests {
  private let cause = OutageCause(.people, isPlanned: true, "handed over")
  private let span = Duration.milliseconds(1_234)
  private let time = Timestamp(milliseconds: 5_678)

  /// Writes a line of the journal and reads it back.
  private func stored(_ kind: EventKind, _ fields: [String: String]) throws -> EventRecord {
    let record = EventRecord(sequence: 1, time: time, level: .info, group: nil, kind: kind, message: "", fields: fields)
    return try EventRecord(line: Array(record.encoded().dropLast()))
  }

  @Test func `unknown words are preserved`() throws {
    let record = try stored(EventKind(rawValue: "novel"), ["to": "master"])
    #expect(record.kind.rawValue == "novel")
    #expect(record.fields == ["to": "master"])
    #expect(record.transition?.to == nil)
    let transition = try stored(.transition, ["to": "dormant"]).transition
    #expect(transition?.to?.rawValue == "dormant")
  }

  @Test(arguments: ["", "soon", "-1", "9223372036854775807"])
  func `an implausible span is ignored`(text: String) throws {
    let record = try stored(.outage, ["ageMicroseconds": text])
    let outage = try #require(record.outage)
    #expect(outage.age == nil)
  }

  @Test func `changes of master`() throws {
    let move = try stored(.transition, TransitionPayload(from: .initial, to: .master, term: 7, cause: cause).fields)
      .transition
    #expect(move?.from == .initial)
    #expect(move?.to == .master)
    #expect(move?.term == 7)
    #expect(move?.cause(defaultText: "") == cause)
    let seen = try stored(.master, MasterPayload(node: "beta", term: 8).fields).master
    #expect(seen?.node == "beta")
    #expect(seen?.term == 8)
    let rival = try stored(.master, MasterPayload(rival: "beta").fields).master
    #expect(rival?.node == "beta")
    let vacant = try stored(.master, MasterPayload(vacancy: span).fields).master
    #expect(vacant?.vacancy == span)
    let lease = try stored(.lease, LeasePayload(cause: "expired").fields).lease
    #expect(lease?.cause == "expired")
  }

  @Test func `silent peers`() throws {
    let peer = try stored(.peer, PeerPayload(dead: "beta", silence: span, challenges: 3).fields).peer
    #expect(peer?.node == "beta")
    #expect(peer?.became == .dead)
    #expect(peer?.silence == span)
    let blocked = try stored(.blocked, BlockedPayload(node: "beta", silence: span).fields).blocked
    #expect(blocked?.node == "beta")
    #expect(blocked?.silence == span)
    let ride = try stored(.rideThrough, RideThroughPayload(node: "beta", phase: .cutOff, took: span).fields).rideThrough
    #expect(ride?.node == "beta")
    #expect(ride?.phase == .cutOff)
    #expect(ride?.took == span)
  }

  @Test func `verdicts of probes`() throws {
    let own = try stored(.probe, ProbePayload(name: "app", isPassing: false, outcome: "timeout").fields).probe
    #expect(own?.name == "app")
    #expect(own?.isLocal == true)
    #expect(own?.isPassing == false)
    #expect(own?.outcome == "timeout")
    let sent = try stored(.probe, ProbePayload(name: "app", of: "beta", isPassing: true, outcome: "").fields).probe
    #expect(sent?.isLocal == false)
    #expect(sent?.isPassing == true)
    let seen = try stored(.probe, ProbePayload(name: "app", by: "beta", isPassing: true, outcome: "").fields).probe
    #expect(seen?.isLocal == false)
  }

  @Test func `outages and drills`() throws {
    let payload = OutagePayload(id: "1f", node: "beta", age: .seconds(2), length: span, cause: cause)
    let outage = try stored(.outage, payload.fields).outage
    #expect(outage?.id == "1f")
    #expect(outage?.node == "beta")
    #expect(outage?.age == Duration.seconds(2))
    #expect(outage?.length == span)
    #expect(outage?.cause == cause)
    let running = try stored(.drill, DrillPayload(seconds: 60).fields).drill
    #expect(running?.seconds == 60)
    #expect(running?.hasEnded == false)
    let ended = try stored(.drill, DrillPayload(seconds: nil).fields).drill
    #expect(ended?.hasEnded == true)
  }

  @Test func `events of the host`() throws {
    let payload = AgentDeathPayload(pid: 42, end: "killed", took: span, obituaries: 1, restarts: 1, failures: [])
    let death = try stored(.agent, payload.fields).agentDeath
    #expect(death?.pid == 42)
    let start = try stored(.start, StartPayload(version: "0.5.0", aliveUntil: time, end: .alone).fields).start
    #expect(start?.aliveUntil == time)
    #expect(start?.end == .alone)
    let reload = try stored(.configuration, ReloadPayload(requester: "root", changes: ["a b", "c"]).fields).reload
    #expect(reload?.changes == ["a b", "c"])
    let group = try stored(.group, GroupPayload(formerName: "shop").fields).groupChange
    #expect(group?.formerName == "shop")
    let clock = try stored(.clock, ClockPayload(step: .seconds(-5)).fields).clock
    #expect(clock?.step == Duration.seconds(-5))
  }
}
