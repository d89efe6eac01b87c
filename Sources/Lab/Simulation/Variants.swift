// Histories that must come out well whatever the luck, and whatever the moment: each is lived through many times. The number of a
// variant, from 1, is its seed, and says how it differs from the others.

/// A scenario in many variants.
package struct Variants: Sendable {
  package let name: String
  private let count: UInt64
  private let text: @Sendable (UInt64) -> String

  private init(_ name: String, _ count: UInt64 = 20, _ text: @escaping @Sendable (UInt64) -> String) {
    (self.name, self.count, self.text) = (name, count, text)
  }

  /// One scenario for each variant.
  package func scenarios() throws(ScenarioError) -> [Scenario] {
    var scenarios: [Scenario] = []
    for number in 1...count {
      var scenario = try Scenario(parsing: text(number))
      scenario.seed = number
      scenarios.append(scenario)
    }
    return scenarios
  }

  package static let all: [Variants] =
    starts + deaths + busyStandbys + losses + hangs + handovers + changes + [oneWayCuts]

  private static let pair: String = "start a\nstart b\nadvance 3s\nmark\n"
  private static let three: String = "start a\nstart b\nstart c\nadvance 3s\nmark\n"

  private static let starts: [Variants] = [
    Variants("under 50 % loss, an agent that starts finds the master") {
      "interval \($0 % 2 == 0 ? "1s" : "100ms")\nstart b\nadvance 5s\nweather loss 50%\nstart a\nadvance 15s\nexpect web on a"
    },
    Variants("agent and guardian of the master restart, soon or late, with a quick kernel or a slow one", 12) {
      """
      \(pair)kernel a slow \($0 % 2 == 0 ? "60ms" : "200us")
      crash-guardian a\ncrash a\nadvance \([1, 20, 100, 150, 250, 1000][Int($0 - 1) / 2])ms
      start a\nadvance 3s\nexpect settled best
      """
    },
  ]

  private static let deaths: [Variants] = [
    Variants("the agent is killed: its guardian says so at once, at any interval", 12) {
      let interval = ["10ms", "100ms", "1s", "60s"][Int($0) % 4]
      return
        "interval \(interval)\npaths 2\nstart a\nstart b\nskip 9100s\nmark\ncrash a\nadvance 10ms\nexpect web on b"
    },
    Variants("agent and guardian are killed, by clocks that differ: the gate closes before the backup takes over", 30) {
      let ppm = [-4900, 0, 4900][Int($0 % 3)]
      return """
        clock a \(ppm)ppm\nclock b \(-ppm)ppm\n\(pair)advance \($0 * 3)ms
        crash-guardian a\ncrash a\nadvance 400ms\nexpect web on b\nexpect web outage <= 190ms
        """
    },
    Variants("the third host does not overtake the second, which heard one more heartbeat of the master") {
      "nodes 3\npreempt off\n\(three)cut a > c\nadvance \(40 + $0 * 3)ms\npoweroff a\nadvance 1s\nexpect web on b"
    },
    Variants("with a fixed timeout, a master that hung a moment ago is found dead as soon as ever", 4) {
      let span = ["50ms", "90ms", "400ms", "5s"][Int($0 - 1)]
      let history: String = "pause a \(span)\nadvance \(span)\nadvance 3s\npoweroff a\nadvance 400ms\nexpect web on b"
      return "fixed-timeout on\n\(pair)\(history)"
    },
    Variants("a backup whose timers are always late finds a dead master, and no living one dead", 6) {
      "\(pair)late b \($0 * 10)ms\nadvance 15s\nexpect quiet\npoweroff a\nadvance 2s\nexpect web on b"
    },
  ]

  /// The commands that stall b once in every `period`. Both times are in milliseconds.
  private static func stalls(of length: Int, every period: Int, count: Int) -> String {
    String(repeating: "pause b \(length)ms\nadvance \(period)ms\n", count: count)
  }

  /// A history in which b stalls again and again before and after `event`, and must then have the group.
  private static func whileStalling(_ event: String, _ number: UInt64) -> String {
    let (stall, period): (Int, Int) = [(150, 200), (200, 390), (300, 450), (400, 500)][Int(number % 4)]
    let stalls: String = stalls(of: stall, every: period, count: 4000 / period)
    return "\(stalls)\(event)\n\(stalls)expect web on b"
  }

  private static let busyStandbys: [Variants] = [
    Variants("a standby that keeps stalling replaces a master whose timeout has grown", 8) {
      "\(pair)pause a 500ms\nadvance 3s\n" + whileStalling("poweroff a", $0)
    },
    Variants("a standby that keeps stalling gets through its hook and its slow kernel", 8) {
      "hooks on\n\(pair)hooks b quick 100ms\nkernel b slow 100ms\n" + whileStalling("stop a", $0)
    },
    Variants("a standby that begins to stall as the master dies takes over between two stalls", 4) {
      let stalls: String = stalls(of: 200, every: 230 + Int($0) * 10, count: 20)
      return "\(pair)poweroff a\n\(stalls)expect web outage <= 3s"
    },
    Variants("a standby takes over though it never runs for two round trips", 4) { _ in
      let stalls: String = stalls(of: 120, every: 140, count: 36)
      return "\(pair)\(stalls)poweroff a\n\(stalls)expect web outage <= 4s"
    },
    Variants("a node that keeps stalling gives up on its silent kernel", 4) {
      let stalls: String = stalls(of: 60, every: 100 + Int($0) * 50, count: 32)
      return "nodes 3\n\(three)kernel b silent 60s\nstop a\n\(stalls)expect web on c"
    },
    Variants("a standby that keeps stalling gets a majority", 8) {
      "nodes 3\nquorum on\nwitness on\n\(three)" + whileStalling("poweroff a", $0)
    },
    Variants("a standby that keeps stalling answers the claim of a third node", 8) {
      "nodes 3\nquorum on\nride-through 0s\n\(three)" + whileStalling("poweroff a", $0)
    },
  ]

  private static let losses: [Variants] = [
    Variants("half of all datagrams are lost for minutes, and nothing moves", 2) { _ in
      "\(pair)weather loss 50%\nadvance 200s\nexpect quiet"
    },
    Variants("half of all datagrams are lost from one moment to the next, and nothing moves", 20) {
      let interval = $0 % 2 == 0 ? 100 : 1000
      return
        "interval \(interval)ms\n\(pair)advance 20s\nmark\nweather loss 50%\nadvance \(interval * 50)ms\nexpect quiet"
    },
    Variants("of two paths, a dead one does not vouch for the one that is left and lossy", 2) { _ in
      "paths 2\n\(pair)cut a > b path 1\nweather path 0 loss 50%\nadvance 60s\nexpect quiet"
    },
    Variants("the two cannot hear each other for less than a verdict takes") {
      "\(pair)advance \($0 * 5)ms\ncut a | b\nadvance 80ms\nheal\nadvance 500ms\nexpect quiet"
    },
    Variants("one direction fails, to or from the master, of either rank: two masters never last", 4) {
      let (move, cut) = ($0 % 2 == 0 ? "handover a web\nadvance 1s\n" : "", $0 > 2 ? "a > b" : "b > a")
      return "\(pair)\(move)cut \(cut)\nadvance 2s\nmark\nadvance 30s\nexpect quiet\nheal\nadvance 2s\nexpect settled"
    },
  ]

  private static let hangs: [Variants] = [
    Variants("a master hangs for longer than its lease: it gives up, and gets the group back") {
      "\(pair)pause a \(180 + $0 * $0 * 10)ms\nadvance 9s\nexpect settled best"
    },
    Variants("a master hangs for less than its lease, and nothing moves", 7) {
      "\(pair)pause a \($0 * 10)ms\nadvance 700ms\nexpect quiet"
    },
    Variants("a backup does not take its own absence for the master's", 20) {
      "\(pair)advance \($0 * 7)ms\npause b \([30, 90, 150, 300, 5000][Int($0 % 5)])ms\nadvance 6s\nexpect quiet"
    },
    Variants("a backup that hangs while it suspects the master asks again before it judges", 20) {
      "\(pair)advance \($0 * 3)ms\ncut a > b\nadvance 80ms\nheal\npause b 60ms\nadvance 1s\nexpect quiet"
    },
  ]

  private static let handovers: [Variants] = [
    Variants("a group moves within two milliseconds, at any interval", 8) {
      let interval = ["10ms", "100ms", "1s", "60s"][Int($0) % 4]
      let host = $0 > 4 ? "a" : "b"
      return
        "interval \(interval)\nstart a\nstart b\nskip 9100s\nmark\nhandover \(host) web\nadvance 50ms\nexpect web on b"
        + "\nexpect web outage <= 2ms"
    },
    Variants("the successor stops in the middle of a handover: the group stays or returns") {
      "\(pair)handover a web\nadvance \($0 * 100)us\nstop b\nadvance 4s\nexpect web on a"
    },
    Variants("the successor loses its power in the middle of a handover: the group stays or returns", 25) {
      "\(pair)handover a web\nadvance \($0 * 50)us\npoweroff b\nadvance 3s\nexpect web on a"
    },
    Variants("the master loses its power in the middle of a handover: the successor serves", 25) {
      "\(pair)handover a web\nadvance \($0 * 50)us\npoweroff a\nadvance 2s\nexpect web on b"
    },
    Variants("the successor falls ill before, during or after a handover: the group stays or returns") {
      "probes on\n\(pair)kernel a slow 50ms\nprobe b web http ill\nadvance \($0 * 25)ms\nhandover a web\nadvance 3s\nexpect web on a"
    },
    Variants("a slow kernel makes a handover slow, not wrong", 10) {
      let span = $0 % 2 == 0 ? "400ms" : "1500ms"
      return
        "interval 1s\n\(pair)advance 20s\nkernel a slow \(span)\nkernel b slow \(span)\nhandover a web\nadvance 10s\nexpect web on b"
    },
    Variants("with 30 or 50 % loss every handover comes to its end, and the third host stays calm", 12) {
      let (interval, loss) = ($0 % 2 == 0 ? "1s" : "100ms", $0 % 4 < 2 ? 30 : 50)
      return
        "nodes 3\ninterval \(interval)\n\(three)advance 20s\nmark\nweather loss \(loss)%\nhandover a web to c\nadvance 9s\nexpect web on c"
    },
  ]

  private static let changes: [Variants] = [
    Variants(
      "the interval changes on one host after the other, and nothing moves; a death is noticed by the new one",
      4
    ) {
      let (old, new) = [(100, 1000), (1000, 100), (1000, 10), (100, 5000)][Int($0 - 1)]
      return """
        interval \(old)ms\nstart a\nstart b\nadvance \(old * 150)ms\nmark
        reload b interval \(new)ms\nadvance 3s\nreload a interval \(new)ms\nadvance \(3000 + new * 3)ms\nexpect quiet
        poweroff a\nadvance \(new * 3)ms\nexpect web on b
        """
    },
    Variants("an unhealthy standby gets a kept group when its master is stopped, or loses its link", 2) {
      let end = $0 == 1 ? "stop a" : "link a eth0 down"
      return
        "probes on\n\(pair)probe b web http ill\nadvance 1s\nprobe a web http ill\nadvance 1s\nexpect web on a\n\(end)\nadvance 2s"
        + "\nexpect web on b"
    },
    Variants("datagrams with many groups overtake each other and come twice", 2) { _ in
      "groups 90\n\(pair)weather duplicate 50% delay 50us..20ms\nadvance 5s\nexpect quiet"
    },
    Variants("a hundred groups move together, when the master dies and when it stops", 2) {
      "groups 100\nstart a\nstart b\nadvance 2s\nexpect settled best\n\($0 == 1 ? "poweroff" : "stop") a\nadvance 1s\nexpect web on b"
        + "\nexpect web99 on b"
    },
  ]

  /// The routes between two hosts and a witness, by the bits of a number.
  private static let routes: [String] = ["a > b", "b > a", "a > c", "c > a", "b > c", "c > b"]

  private static func cuts(open routes: Int) -> String {
    Self.routes.enumerated().filter { routes >> $0.offset & 1 == 0 }.map { "cut \($0.element)\n" }.joined()
  }

  /// What is open first, and what then. After the first ones a vote was left with a host that could not hear of it.
  private static let openRoutes: [(before: Int, after: Int)] = [
    (55, 49), (19, 53), (6, 49), (41, 30), (46, 54), (10, 28), (24, 53), (40, 54), (25, 29), (17, 46), (33, 14),
    (54, 54), (63, 12), (0, 3), (21, 48), (42, 51), (7, 56), (60, 15),
  ]

  private static let oneWayCuts = Variants(
    "where two voters hear each other, the group has a master, whichever directions were cut before",
    UInt64(openRoutes.count)
  ) {
    let (before, after): (Int, Int) = openRoutes[Int($0 - 1)]
    return """
      nodes 3\nquorum on\nwitness on\n\(three)\(cuts(open: before))advance 4s
      heal\n\(cuts(open: after))advance 4s\nmark\nadvance 1s\nexpect web outage <= 0s
      """
  }
}
