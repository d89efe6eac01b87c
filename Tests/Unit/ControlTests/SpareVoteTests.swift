// A voter in maintenance may stop at any time, so no other node counts on it.

import Control
import Testing

@testable import baton

@Suite struct SpareVoteTests {
  /// Alpha asks, beta is master, and the last `leaving` nodes are in maintenance.
  private func sample(size: Int, leaving: Int) -> StatusReport {
    var status = Samples.status
    let names = Array(["beta", "gamma", "delta", "omega"].prefix(size - 1))
    var peer = status.nodes[1]
    status.nodes = [status.nodes[0]]
    for name in names {
      peer.name = name
      peer.maintenance = names.suffix(leaving).contains(name)
      status.nodes.append(peer)
    }
    var web = Samples.web
    web.state = .backup
    web.master = "beta"
    let others = names.map { VoteReport.Voter(node: $0, answer: .withheld) }
    web.votes = VoteReport(majority: size / 2 + 1, inForce: true, promisedTo: "beta", others: others)
    status.groups = [web]
    return status
  }

  @Test(arguments: [(3, 0, true), (3, 1, false), (4, 1, false), (5, 1, true), (5, 2, false)])
  func `a majority must stay out of maintenance`(size: Int, leaving: Int, mayStop: Bool) {
    let status = sample(size: size, leaving: leaving)
    #expect(status.withStopVerdict.safeToStop == mayStop)
    #expect(SpareVote(node: "alpha", status: status).obstacle?.contains("in maintenance") == (mayStop ? nil : true))
  }

  @Test func `a missing vote is subtracted once`() {
    var status = sample(size: 5, leaving: 1)
    status.groups[0].votes?.others[0].unreached = ["omega"]
    #expect(status.withStopVerdict.safeToStop == true)
    status.groups[0].votes?.others[3].answer = .silent
    #expect(status.withStopVerdict.safeToStop == true)
  }

  @Test func `an arbiter that answers replaces all other nodes`() {
    var status = sample(size: 3, leaving: 1)
    status.groups[0].votes?.majority = 3
    status.groups[0].votes?.arbiter = .init(answer: .notAsked)
    #expect(status.withStopVerdict.safeToStop == true)
    status.groups[0].votes?.arbiter?.problem = "connection refused"
    #expect(status.withStopVerdict.safeToStop == false)
  }

  @Test func `a heartbeat from before the question proves nothing`() {
    var status = sample(size: 3, leaving: 0)
    status.nodes[2].paths[0].roundTripMicroseconds = 200_000
    #expect(!SpareVote(node: "alpha", status: status).isCurrent(within: .milliseconds(100)))
    #expect(SpareVote(node: "alpha", status: status).isCurrent(within: .milliseconds(300)))
    status.nodes[2].state = .dead
    #expect(SpareVote(node: "alpha", status: status).isCurrent(within: .milliseconds(100)))
    status.groups[0].votes = nil
    #expect(SpareVote(node: "alpha", status: status).isCurrent(within: .zero))
  }
}
