import Testing

@testable import Rehearsal

struct HandBackTests {
  @Test(arguments: [
    (Trial.Action.handover(to: "beta"), false, "--from=beta "), (.fault(.stop), false, ""),
    (.fault(.stop), true, "--manual=web "),
  ])
  func `the host is told where the groups went and how it had them`(
    action: Trial.Action,
    wasManual: Bool,
    options: String
  ) {
    let trial = Trial(action: action, master: "alpha", groups: ["web"], returning: ["web"], returnTime: .seconds(7))
    let node = NodeView(groups: ["web": .init(hasManualHandover: wasManual)])
    let unquoted = TrialScript(trial: trial, node: node).handBack.filter { $0 != "$" && $0 != "'" }
    #expect(unquoted.contains("baton hand-back --after=drill --rounds=7 \(options)-- web "))
  }
}
