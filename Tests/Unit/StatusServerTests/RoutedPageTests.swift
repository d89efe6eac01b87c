// What the page makes of BGP sessions, anycast and moves that wait.

import Control
import Testing

@testable import StatusServer

@Suite("Page: routed groups")
struct RoutedPageTests {
  private func text(_ status: StatusReport) -> String {
    var view: AgentView = Sample.view(status)
    view.services = nil
    return Page(view).parts.map(\.html.text).joined()
  }

  @Test func `what a router says stays text`() {
    var status: StatusReport = Sample.status()
    var session = BGPSessionReport(peer: "192.0.2.1", autonomousSystem: 65000, state: .idle)
    session.lastError = .init(kind: "closed", message: "shut down: <b>upgrade")
    status.bgp = BGPReport(autonomousSystem: 65001, sessions: [session])
    #expect(text(status).contains("shut down: &lt;b&gt;upgrade") && !text(status).contains("<b>upgrade"))
    #expect(text(status).contains("<h1>Degraded</h1>"))
  }

  @Test func `an anycast group is healthy with several nodes, and has no handover`() {
    var status: StatusReport = Sample.status()
    status.actions = true
    status.groups[0].mode = .anycast
    status.groups[0].nodes[1].state = .master
    #expect(text(status).contains("<h1>Healthy</h1><p>web is served by alpha, beta.</p>"))
    #expect(!text(status).contains("Hand web over"))
  }

  @Test func `no button leads to a node that the routers cannot reach`() {
    var status: StatusReport = Sample.status()
    status.actions = true
    #expect(text(status).contains("Hand web over to beta"))
    status.groups[0].nodes[1].unrouted = 1
    #expect(!text(status).contains("Hand web over"))
  }

  @Test func `a move that waits has a button, also without a master`() {
    var status: StatusReport = Sample.status()
    status.actions = true
    status.groups[0].master = nil
    (status.groups[0].nodes[1].eligible, status.groups[0].nodes[1].awaitsHandover) = (false, true)
    status.groups[0].pendingMove = PendingMoveReport(node: "beta", cause: .noMaster)
    #expect(text(status).contains("Hand web over to beta") && text(status).contains("baton handover web --to beta"))
  }
}
