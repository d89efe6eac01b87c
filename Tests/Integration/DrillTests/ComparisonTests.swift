// When the drill finds Baton worse than keepalived.

import Base
import Testing

@testable import Drill

@Suite("The verdict in surroundings")
struct ComparisonTests {
  private func client(
    _ kind: RunOutcome.Client.Kind = .busy,
    kept: Bool? = true,
    served: Bool = true,
    wait: Int = 0,
    late: Int = 0,
    retransmissions: Int = 0,
    backoff: Int = 0,
    reconnect: Int? = nil
  ) -> RunOutcome {
    let client = RunOutcome.Client(
      name: "the client",
      kind: kind,
      isKept: kept,
      isServed: served,
      wait: Reading(measured: .milliseconds(wait), certain: .milliseconds(wait - late)),
      retransmissions: retransmissions,
      backoff: .milliseconds(backoff),
      reconnect: reconnect.map { Reading(measured: .milliseconds($0), certain: .milliseconds($0)) }
    )
    return RunOutcome(clients: [client])
  }

  private func row(_ runs: (RunOutcome, RunOutcome)..., in incident: Incident = .stop) -> Comparison {
    var row = Comparison(.docker, incident)
    row.runs = runs.map { Comparison.Pair(baton: $0, keepalived: $1) }
    return row
  }

  @Test("A broken connection is a miss only where keepalived keeps it, and one run is enough")
  func connections() {
    let (kept, broken) = (client(), client(kept: false))
    #expect(row((kept, kept), (broken, kept), (kept, kept)).verdict == .missed(["the client lost its connection"]))
    #expect(row((broken, broken)).verdict == .pass)
    #expect(row((kept, broken)).verdict == .pass)
  }

  @Test("A client that is locked out is a miss, unless keepalived locks it out too")
  func lockedOut() {
    let out = client(kept: false, served: false, wait: 9_000)
    #expect(row((out, client(kept: false))).verdict == .missed(["the client was not served again"]))
    #expect(row((out, client(kept: false, served: false, wait: 8_000))).verdict == .pass)
  }

  @Test("A client may wait 20 ms longer, in the median")
  func waits() {
    let (theirs, slow) = (client(wait: 100), client(wait: 121))
    #expect(row((client(wait: 120), theirs)).verdict == .pass)
    #expect(row((slow, theirs)).verdict == .missed(["the client was kept out for 121 ms against 100 ms"]))
    var untimed = row((slow, theirs))
    untimed.judgesTimes = false
    #expect(untimed.verdict == .pass)
    #expect(row((slow, theirs), (theirs, theirs), (theirs, theirs)).verdict == .pass)
    #expect(row((slow, theirs), (slow, theirs), (theirs, theirs)).verdict != .pass)
  }

  @Test("One client's gain does not make up for another's loss")
  func eachClient() {
    let ours = RunOutcome(clients: client(wait: 10).clients + client(wait: 200).clients)
    let theirs = RunOutcome(clients: client(wait: 3_000).clients + client(wait: 10).clients)
    #expect(row((ours, theirs)).verdict == .missed(["the client was kept out for 200 ms against 10 ms"]))
  }

  @Test("The jitter of TCP's timer is no miss, but a further retransmission or a wait after the last one is")
  func retransmissions() {
    let theirs = client(wait: 1_650, retransmissions: 4, backoff: 1_650)
    #expect(row((client(wait: 1_700, retransmissions: 4, backoff: 1_700), theirs)).verdict == .pass)
    #expect(row((client(wait: 1_700, retransmissions: 4, backoff: 1_650), theirs)).verdict != .pass)
    #expect(row((client(wait: 3_300, retransmissions: 5, backoff: 3_300), theirs)).verdict != .pass)
  }

  @Test("Two masters are a miss only where keepalived has one")
  func masters() {
    var (brief, long) = (client(), client())
    brief.twoMasters = .milliseconds(5)
    long.twoMasters = .seconds(5)
    #expect(row((brief, client())).verdict == .missed(["two masters for 5 ms, where keepalived had one"]))
    #expect(row((long, brief)).verdict == .pass)
  }

  @Test("A reconnect has 200 ms, however slow keepalived is")
  func reconnects() {
    let theirs = client(kept: false, wait: 3_000, reconnect: 1_000)
    let slow = client(kept: false, wait: 201, reconnect: 201)
    #expect(row((client(kept: false, wait: 200, reconnect: 200), theirs)).verdict == .pass)
    #expect(row((slow, theirs)).verdict == .missed(["a reconnect from the old port took 201 ms, allowed 200 ms"]))
    #expect(row((slow, theirs), in: .serviceCrash).verdict == .pass)
  }

  @Test("Waits and connections do not count where keepalived alone has two masters or breaks a connection")
  func trades() {
    var (split, slow) = (client(), client(kept: false, wait: 3_000))
    split.twoMasters = .seconds(5)
    #expect(row((slow, split)).word == "pass")
    #expect(row((client(wait: 200), client(kept: false))).word == "pass")
    #expect(row((slow, client(kept: false))).word == "MISSED")
    #expect(row((slow, split), (slow, client())).word == "MISSED")
    slow.twoMasters = .seconds(1)
    #expect(row((slow, split)).word == "MISSED")
  }

  @Test("Keepalived's harm excuses no lockout, no slow reconnect and no second master")
  func noTrades() {
    var split = client()
    split.twoMasters = .seconds(5)
    #expect(row((client(kept: false, served: false), split)).word == "MISSED")
    #expect(row((client(kept: false, reconnect: 201), split)).word == "MISSED")
    #expect(row((split, client(kept: false))).word == "MISSED")
  }

  private func accepting(_ ceilings: [Miss.Harm: Duration], _ ours: RunOutcome) -> Comparison {
    var known = row((ours, client(ours.clients[0].kind)))
    known.accepted = [AcceptedMiss(incident: .stop, ceilings: ceilings, reason: "It is known.")]
    return known
  }

  @Test("An accepted miss passes up to its ceiling, and a worse one fails")
  func ceilings() throws {
    let ceilings: [Miss.Harm: Duration] = [.wait(.busy): .milliseconds(500), .twoMasters: .milliseconds(100)]
    let (known, worse) = (accepting(ceilings, client(wait: 500)), accepting(ceilings, client(wait: 501)))
    #expect(known.word == "accepted" && MatrixReport([known]).status == 0)
    #expect(try MatrixReport([known]).json().contains("the client was kept out for 500 ms"))
    #expect(worse.word == "MISSED" && MatrixReport([known, worse]).status == 1)
    #expect(worse.verdict.reasons.first?.hasSuffix("501 ms is over the ceiling of 500 ms") == true)
    #expect(accepting(ceilings, client(wait: 510, late: 30)).word == "not judged")
    #expect(accepting(ceilings, client()).word == "pass")

    var split = client()
    split.twoMasters = .milliseconds(100)
    #expect(accepting(ceilings, split).word == "accepted")
    split.twoMasters = .milliseconds(101)
    #expect(accepting(ceilings, split).word == "MISSED")
  }

  @Test("A new miss fails beside an accepted one: another harm, another client, or a run that failed")
  func newMisses() {
    let ceilings: [Miss.Harm: Duration] = [.wait(.busy): .milliseconds(500)]
    #expect(accepting(ceilings, client(kept: false, wait: 400)).verdict == .missed(["the client lost its connection"]))
    #expect(accepting(ceilings, client(.idle, wait: 400)).word == "MISSED")
    var failed = accepting(ceilings, client(wait: 400))
    failed.failures = ["alpha does not become master"]
    #expect(failed.word == "MISSED")
  }

  @Test("A miss is accepted only in its own scenario and surroundings", arguments: AcceptedMiss.all)
  func scope(entry: AcceptedMiss) {
    for place in Surroundings.allCases {
      let incidents: [Incident] = Incident.allCases.filter { Comparison(place, $0).accepted.contains(entry) }
      #expect(incidents == (entry.surroundings.contains(place) ? [entry.incident] : []))
    }
  }

  @Test("Only a row that is missed for waits alone gets further runs")
  func onlySlow() {
    #expect(row((client(wait: 200), client())).isOnlySlow)
    #expect(!row((client(kept: false, wait: 200), client())).isOnlySlow)
    #expect(!row((client(), client())).isOnlySlow)
  }

  @Test("A late machine leaves a row unjudged, but never excuses two masters")
  func lateness() {
    #expect(row((client(wait: 40, late: 30), client())).verdict.word == "not judged")
    #expect(row((client(wait: 60, late: 30), client())).verdict.word == "MISSED")
    var stalled = client(wait: 200)
    stalled.standstill = .milliseconds(80)
    #expect(row((stalled, client())).verdict.word == "not judged")
    stalled.clients[0].isKept = false
    #expect(row((stalled, client())).verdict.word == "not judged")
    stalled.twoMasters = .milliseconds(5)
    #expect(row((stalled, client())).verdict == .missed(["two masters for 5 ms, where keepalived had one"]))
  }

  @Test("The exit status tells a miss from a row that could not be judged")
  func status() throws {
    let passed = row((client(), client()))
    var (failed, impossible) = (row(), row())
    failed.failures = ["alpha does not become master"]
    impossible.obstacles = ["the module br_netfilter is not loaded"]
    #expect(MatrixReport([passed]).status == 0)
    #expect(MatrixReport([passed, impossible]).status == 2)
    #expect(MatrixReport([row()]).status == 2)
    let report = MatrixReport([passed, impossible, failed])
    #expect(report.status == 1)
    #expect(report.text.hasSuffix("1 of 3 rows passed, 0 of them with accepted misses; 1 missed, 1 not judged."))
    #expect(try report.json().contains("\"passed\" : false"))
  }

  @Test("A client's log gives its longest wait and its reconnect, without what came before the fault")
  func outcome() throws {
    func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }
    let exchanges: [ExchangeWatch.Exchange] = [
      .init(began: at(0), ended: at(900), isAnswered: true, reset: at(1)),
      .init(began: at(1_000), ended: at(1_250), isAnswered: true, reset: at(1_210), retransmissions: 1),
      .init(began: at(1_260), ended: at(1_261), isAnswered: true),
    ]
    let logs = ObserverLogs(
      newConnections: [],
      lasting: [("busy", .busy, exchanges)],
      answers: AnswerLog(questions: [], period: .milliseconds(5)),
      window: at(950)..<at(2_000)
    )
    let client = try #require(logs.outcome(on: Lateness([at(1_100)..<at(1_110)])).clients.first)
    #expect(client.isKept == false && client.isServed && client.retransmissions == 1)
    #expect(client.wait == Reading(measured: .milliseconds(250), certain: .milliseconds(240)))
    #expect(client.reconnect?.measured == .milliseconds(40))
  }
}
