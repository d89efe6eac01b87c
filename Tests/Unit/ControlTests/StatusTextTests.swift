import Control
import Testing

@testable import baton

@Suite("Text of reports")
struct StatusTextTests {
  @Test("a whole status, in a pipe")
  func whole() {
    #expect(
      statusText(Samples.status, verbose: true, on: Canvas()) == """
        database is down: no master
        web: 2001:db8::100 on eth0 is missing
        database: 10.0.0.200 on eth1 is present though alpha is not master
        path 2 to beta: no heartbeats received
        the configuration of beta differs from this node's
        gamma has not been seen since this agent started
        database: alpha is in fault state: probe postgres fails: connection refused

        shop as seen from alpha (Baton 0.5.0, uptime 3 h 12 min, heartbeat interval 100 ms)
        lease: 143.2 ms left, gate on, guardian pid 4711, VIP lifetime 30 s
        NODE   STATE       PATH                          RTT  LOSS IN  LOSS OUT  LAST SEEN  VERSION
        alpha  local                                                                        0.5.0
        beta   alive       10.0.0.1 → 10.0.0.2  up    212 µs      0 %     2.1 %  43 ms ago  0.5.0
                           10.1.0.1 → 10.1.0.2  down       -    100 %         -  never
        gamma  never seen                                                                   -

        GROUP     MASTER  STANDBY  VIP               TERM  LOCAL   PRIORITY  FOR        SAFETY
        web       alpha   beta     10.0.0.100/24       12  master  150       3 min 2 s  available
                                   2001:db8::100/64
          ↳ alpha ranks first among the live nodes
          ↳ beta has never been seen as master; gamma has never been seen as master
        database  none    none     10.0.0.200/24        3  fault   100       4.5 s      available
          ↳ probe postgres fails: connection refused

        PROBE     GROUP     STATE    RESULT              LATENCY  ON FAILURE  FOR         TARGET
        http      web       passing  passed               1.2 ms  weight -40  3 min 20 s  GET http://127.0.0.1:80/health
        postgres  database  failing  connection refused        -  ineligible  4.5 s       127.0.0.1:5432

        PEER  GROUP  ROLE     PROBES
        beta  web    standby  http: passed

        rejected datagrams since the agent started 3 h ago: 3 forged, 12 replayed

        """
    )
  }

  @Test("without --verbose, details appear only where they are unusual")
  func brief() {
    var status = Samples.status
    let troubled: String = statusText(status, on: Canvas())
    for word in [
      "LOSS IN", "LAST SEEN", "ON FAILURE", "rejected datagrams since the agent started 3 h ago: 3 forged\n",
    ] {
      #expect(troubled.contains(word), "\(troubled)")
    }
    status.nodes.removeLast()
    status.nodes[1].paths.removeLast()
    status.nodes[1].paths[0].lossOutPercent = 0
    status.nodes[1].configurationMatches = true
    status.groups.removeLast()
    status.groups[0].virtualAddresses.removeLast()
    status.rejectedDatagrams = ["replayed": 10, "unknownLife": 6]
    #expect(
      statusText(status, on: Canvas()) == """
        Healthy: alpha is master of web, and beta is ready to take over.

        shop as seen from alpha (Baton 0.5.0, uptime 3 h 12 min)
        NODE   STATE  ROLE     PRIORITY   VIP            PROBES
        alpha  local  master   150        10.0.0.100/24  http: passed
        beta   alive  standby  60 of 100                 http: passed

        """
    )
    #expect(statusText(status, verbose: true, on: Canvas()).hasSuffix("10 replayed, 6 unknown incarnation\n"))
    status.nodes[1].paths[0].lossInPercent = 3
    #expect(statusText(status, on: Canvas()).contains("LOSS IN"))
    status.nodes[1].paths[0].received = 32
    #expect(!statusText(status, on: Canvas()).contains("LOSS IN"), "one heartbeat was lost at the start")
  }

  @Test("which nodes have which release is said while they do not all have the same")
  func mixedVersions() {
    var status = Samples.status
    #expect(!statusText(status, on: Canvas()).contains("mixed versions"), "nobody knows that of gamma yet")
    status.nodes[1].version = "0.6.0"
    #expect(statusText(status, on: Canvas()).contains("\nmixed versions: 0.5.0 on alpha; 0.6.0 on beta\n"))
    status.nodes[2].version = "0.5.0"
    #expect(statusText(status, on: Canvas()).contains("\nmixed versions: 0.5.0 on alpha, gamma; 0.6.0 on beta\n"))
  }

  @Test("what the lease lacks is said")
  func leaseWithGaps() {
    var status = Samples.status
    status.lease = LeaseReport(
      remainingMilliseconds: nil,
      gate: .unavailable,
      gateProblem: "open nf_tables: EPERM",
      addressLifetimeSeconds: 3,
      guardian: nil,
      agent: 4712,
      timesLate: 2
    )
    let expected = """

      gate (self-fencing) is unavailable: open nf_tables: EPERM
      guardian (watchdog process) is not running
      the agent has stalled 2 times in 3 h

      """
    #expect(statusText(status, verbose: true, on: Canvas()).contains("\nlease: none, VIP lifetime 3 s\n"))
    for line in expected.split(separator: "\n") { #expect(statusText(status, on: Canvas()).contains(line)) }
  }

  @Test("what is held back, what will be wrong, and that nobody may hold a group is said")
  func notes() {
    var status = Samples.status
    status.groups[0].probes[0].warning = "certificate expires on 2026-01-09"
    status.groups[1].probes[0].heldDownUntil = Samples.time + .seconds(8)
    status.groups[1].nodes = Samples.web.nodes
    for index in status.groups[1].nodes.indices where status.groups[1].nodes[index].state != nil {
      status.groups[1].nodes[index].eligible = false
    }
    let text = statusText(status, on: Canvas())
    let held = "  ↳ flapping: held down until \(Samples.time + .seconds(8)), 8 s from now\n"
    #expect(text.contains("\nweb: probe http: certificate expires on 2026-01-09\n"), "\(text)")
    #expect(text.contains("127.0.0.1:5432\n" + held), "\(text)")
    #expect(text.contains("database: no reachable node is eligible, so alpha stays master\n"), "\(text)")
    status.groups[1].nodes[0].state = .fault
    #expect(statusText(status, on: Canvas()).contains("database: no reachable node is eligible\n"))
    #expect(groupText(status.groups[1], in: status, on: Canvas()).contains("\nno reachable node is eligible\n"))
    status.groups[1].nodes[1].eligible = true
    #expect(!statusText(status, on: Canvas()).contains("no reachable node"))
    var probes = Samples.probes
    probes.groups[0].probes[0].warning = "certificate expires on 2026-01-09"
    #expect(probesText(probes, on: Canvas()).contains("passed\n  ↳ certificate expires on 2026-01-09\n"))
  }

  @Test("what other nodes find of the service here, and what is found of theirs, is said below each")
  func peers() {
    var status = Samples.status
    let finding = { ProbePeersReport.Finding(node: $0, outcome: $1) }
    status.groups[0].probes[0].peers = ProbePeersReport(
      rule: "either",
      verdict: .failing,
      found: [finding("beta", "timeout"), finding("gamma", "unknown")]
    )
    status.groups[0].nodes[1].probes[0].outcome = "connection refused"
    status.groups[0].nodes[1].found = [PeerProbeReport(name: "http", outcome: "passed")]
    let note = "  ↳ probed from beta: timeout, probed from gamma: unknown, so it counts as failing (peers: either)\n"
    #expect(statusText(status, on: Canvas()).contains("health\n" + note))
    let text = groupText(status.groups[0], in: status, on: Canvas())
    #expect(text.contains("health\n" + note), "\(text)")
    #expect(text.contains("  http: connection refused\n  ↳ probed from here: http: passed\n"), "\(text)")
    status.groups[0].probes[0].peers = ProbePeersReport(
      rule: "both",
      verdict: .passing,
      found: [finding("beta", "passed")]
    )
    #expect(statusText(status, verbose: true, on: Canvas()).contains("health\n  ↳ probed from beta: passed\n"))
  }

  @Test("a group that is held, in a pipe")
  func heldGroup() {
    #expect(
      groupText(Samples.web, in: Samples.status, verbose: true, on: Canvas()) == """
        Critical: alpha is master of web, but clients may not be served.
        web: master alpha (local), term 12
        alpha has been master for 3 min 2 s: alpha ranks first among the live nodes
        2001:db8::100 on eth0 is missing
        path 2 to beta: no heartbeats received
        the configuration of beta differs from this node's
        gamma has not been seen since this agent started
        beta has never been seen as master; gamma has never been seen as master
        safety: available (a partition can cause split brain); preempt: on (fails back to a higher-ranked node)

        VIP               INTERFACE  LOCAL
        10.0.0.100/24     eth0       present
        2001:db8::100/64  eth0       missing

        NODE   STATE        PRIORITY   ELIGIBLE  TERM  PROBES
        alpha  master       150        yes         12  all passed
        beta   standby      60 of 100  yes         12  all passed
        gamma  unreachable  50         -            -  -

        PROBE  KIND  STATE    RESULT  LATENCY  ON FAILURE  FOR         TARGET
        http   http  passing  passed   1.2 ms  weight -40  3 min 20 s  GET http://127.0.0.1:80/health

        """
    )
  }

  @Test("a group that nobody holds says so, and an address that should not be there")
  func strayGroup() {
    let text = groupText(Samples.database, in: Samples.status, verbose: true, on: Canvas())
    #expect(
      text.hasPrefix("database: no master, term 3\nalpha has been in fault state for 4.5 s: probe postgres fails")
    )
    #expect(text.contains("\n10.0.0.200/24  eth1       present though not master\n"))
    #expect(text.contains("preempt: off (no automatic failback)\n"))
  }

  @Test("maintenance is announced at the top and in the table")
  func maintenance() {
    var status = Samples.status
    status.maintenance = MaintenanceReport(on: true, until: Samples.time + .seconds(90))
    status.nodes[0].maintenance = true
    let text = statusText(status, on: Canvas())
    #expect(text.contains("\nalpha is in maintenance until 2026-01-02T03:05:35.678Z, 90 s from now\n"))
    #expect(text.contains("\nalpha  local, maintenance\n"))
    status.groups[0].state = .backup
    #expect(groupText(status.groups[0], in: status, on: Canvas()).contains("\nalpha is in maintenance\n"))
    status.maintenance.until = nil
    #expect(statusText(status, on: Canvas()).contains("\nalpha is in maintenance until `baton maintenance off`\n"))
  }

  @Test("colour changes nothing but colour")
  func colour() {
    let coloured = statusText(Samples.status, on: Canvas(isColoured: true))
    #expect(coloured.contains("\u{1b}[32mmaster\u{1b}[0m"))
    #expect(coloured.contains("\u{1b}[1;31mdown\u{1b}[0m"))
    #expect(coloured.replacing(/\u{1b}\[[0-9;]*m/, with: "") == statusText(Samples.status, on: Canvas()))
    #expect(!statusText(Samples.status, on: Canvas()).contains("\u{1b}"))
  }

  @Test("why: the answer, then the events")
  func why() {
    #expect(
      whyText(Samples.why, on: Canvas()) == """
        alpha holds web because it ranks first among the live nodes

        TIME                      EVENT
        2026-01-02T03:00:55.678Z  web: backup: beta is master with a higher rank
        2026-01-02T03:01:03.678Z  web: master: alpha ranks first among the live nodes

        """
    )
    var short = Samples.why
    short.transitions = []
    #expect(whyText(short, on: Canvas()) == "alpha holds web because it ranks first among the live nodes\n")
  }

  @Test("events, one a line")
  func events() {
    #expect(
      Samples.events.map { eventText($0, on: Canvas()) }.joined() == """
        2026-01-02T03:00:55.678Z  warning  web: backup: beta is master with a higher rank
        2026-01-02T03:01:03.678Z  notice   web: master: alpha ranks first among the live nodes
        2026-01-02T03:04:04.678Z  info     the configuration was read again

        """
    )
  }

  @Test("results of changes")
  func results() {
    var handover = HandoverReport(group: "web", from: "alpha", to: "beta", term: 13, tookMicroseconds: 1_250)
    #expect(handoverText(handover) == "web moved from alpha to beta in 1.3 ms, term 13\n")
    handover.from = nil
    #expect(handoverText(handover) == "web moved to beta in 1.3 ms, term 13\n")
    handover.from = "beta"
    #expect(handoverText(handover) == "beta is master of web, term 13\n")

    var outcome = MaintenanceOutcome(
      node: "alpha",
      maintenance: MaintenanceReport(on: true, until: Samples.time + .seconds(1_800)),
      stillHeld: ["web", "database"]
    )
    #expect(
      maintenanceText(outcome, at: Samples.time) == """
        alpha is in maintenance until 2026-01-02T03:34:05.678Z, 30 min from now
        still master, because no other node can take over: web, database

        """
    )
    outcome.maintenance = MaintenanceReport(on: false)
    #expect(maintenanceText(outcome, at: Samples.time) == "alpha is no longer in maintenance\n")
  }
}
