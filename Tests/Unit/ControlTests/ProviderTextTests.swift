// What status and diagnose make of the cloud's view.

import Control
import Testing

@testable import baton

@Suite("Providers in reports")
struct ProviderTextTests {
  /// A healthy pair in which alpha is master of `web`, which has no local address.
  private func status(_ change: (inout ProviderReport) -> Void = { _ in }) -> StatusReport {
    var provider = ProviderReport(program: "/bin/cloud", addresses: ["203.0.113.7"])
    provider.view = .here
    change(&provider)
    var status: StatusReport = Samples.status
    var web: GroupReport = Samples.web
    web.nodes.removeLast()
    (web.virtualAddresses, web.provider) = ([], provider)
    (status.nodes, status.groups) = ([status.nodes[0]], [web])
    return status
  }

  @Test func `status names the cloud's address and view`() {
    let status: StatusReport = status()
    for text in [statusText(status, on: Canvas()), groupText(status.groups[0], in: status, on: Canvas())] {
      #expect(text.contains("203.0.113.7") && text.contains("the cloud points at alpha"))
    }
    #expect(status.findings.isEmpty && status.forecast(for: status.groups[0]).hasSuffix("plus the cloud's delay"))
  }

  @Test func `a cloud that points elsewhere is bad, and an API that is away a warning`() {
    let misplaced: StatusReport = status { ($0.view, $0.holder, $0.moving) = (.elsewhere, "i-2", true) }
    #expect(
      misplaced.findings.map(\.severity) == [.bad]
        && misplaced.findings[0].text == "the cloud points at i-2, not at master alpha"
    )
    let away: StatusReport = status { $0.failure = .init(action: "locate", kind: "unreachable", cause: "timeout") }
    #expect(
      away.findings.map(\.severity) == [.warning] && away.findings[0].text == "provider locate fails on alpha: timeout"
    )
    #expect(statusText(away, on: Canvas()).contains("provider locate fails"))
  }

  @Test func `a standby whose provider fails is no successor`() {
    var status: StatusReport = status()
    #expect(status.withStopVerdict.safeToStop == true)
    status.groups[0].nodes[1].providerFails = true
    #expect(status.withStopVerdict.safeToStop == false)
    var diagnosis = Diagnosis()
    diagnosis.take(status)
    #expect(diagnosis.items.contains { $0.grade == .bad && $0.text.contains("the cloud may not follow") })
  }
}
