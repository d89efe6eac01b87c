// Two nodes and a store, step by step: which node has the vote, and what the store is never asked to do.

import Base
import Testing

@testable import Etcd

/// A store that does at once what it is asked for, as etcd does.
private struct Store {
  var entries: [String: StoreEntry] = [:]
  private var revision: Int64 = 1
  private var lastLease: UInt64 = 0

  mutating func answer(_ request: StoreRequest) -> StoreAnswer {
    switch request {
    case .begin(let span):
      lastLease += 1
      return .lease(lastLease, for: span)
    case .renew(let lease): return .lease(lease, for: .seconds(2))
    case .read(let prefix, _): return .entries(entries.values.filter { $0.key.hasPrefix(prefix) })
    case .change(let change):
      guard change.expected.allSatisfy({ (entries[$0]?.revision ?? 0) == $1 }) else {
        return .outdated(change.expected.keys.compactMap { entries[$0] })
      }
      revision += 1
      for new in change.written {
        entries[new.key] = StoreEntry(key: new.key, text: new.text, revision: revision, lease: new.lease ?? 0)
      }
      for key in change.removed { entries[key] = nil }
      return .changed(revision: revision)
    }
  }

  mutating func endLease(_ lease: UInt64) { entries = entries.filter { $0.value.lease != lease } }
}

@Suite("Claims to an arbiter")
struct ClaimantTests {
  private var store = Store()
  private var alpha = Claimant(.init(node: "alpha", incarnation: 10, prefix: "/b/", span: .seconds(2)))
  private var beta = Claimant(.init(node: "beta", incarnation: 20, prefix: "/b/", span: .seconds(2)))

  private func instant(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: milliseconds * 1_000_000) }

  /// Has a node's requests answered until it has none; what it is told.
  private mutating func run(_ node: WritableKeyPath<ClaimantTests, Claimant>, at milliseconds: Int64) -> [ArbiterNews] {
    var all: [ArbiterNews] = []
    while true {
      let (orders, news) = self[keyPath: node].advance(to: instant(milliseconds))
      all += news
      if orders.isEmpty { return all }
      for order in orders {
        let answer = store.answer(order.request)
        self[keyPath: node].take(answer, to: order.number, at: instant(milliseconds))
      }
    }
  }

  private func claim(_ number: UInt64, term: UInt64, isMaster: Bool = false, _ releases: [Release] = []) -> LockRequest
  {
    LockRequest(group: "web", number: number, term: term, isMaster: isMaster, releases: releases)
  }

  @Test mutating func `the first gets the vote, and the second when the lease of the first is over`() {
    alpha.claim([claim(1, term: 5)])
    #expect(run(\.alpha, at: 0).last == .granted(group: "web", claim: 1, lease: 1, term: 5))
    #expect(store.entries["/b/web/master"]?.text == "alpha a 1 5")
    beta.claim([claim(7, term: 5)])
    #expect(run(\.beta, at: 10).last == .withheld(group: "web", claim: 7, by: "alpha"))
    store.endLease(1)
    // No node is ever promised a term twice.
    #expect(run(\.beta, at: 70).last == .granted(group: "web", claim: 7, lease: 2, term: 6))
  }

  @Test(arguments: [
    (Release(incarnation: 10, term: 6), true), (Release(incarnation: 10, term: .max), true),
    // What it said before it had the vote, and what an earlier agent of the host said.
    (Release(incarnation: 10, term: 5), false), (Release(incarnation: 9, term: .max), false),
  ])
  mutating func `what a node has let go of in words, another one gets at once`(release: Release, isFree: Bool) {
    alpha.claim([claim(1, term: 5)])
    _ = run(\.alpha, at: 0)
    beta.claim([claim(7, term: 6, [release])])
    let news = run(\.beta, at: 10).last
    #expect(
      news
        == (isFree
          ? .granted(group: "web", claim: 7, lease: 2, term: 6) : .withheld(group: "web", claim: 7, by: "alpha"))
    )
  }

  @Test mutating func `a vote that is not wanted any more is given back, and its term stays`() {
    alpha.claim([claim(1, term: 5)])
    _ = run(\.alpha, at: 0)
    alpha.claim([])
    _ = run(\.alpha, at: 10)
    #expect(store.entries.keys.sorted() == ["/b/@alpha", "/b/web/term"])
  }

  @Test mutating func `a lease counts from when it was asked for, and not from the answer`() {
    // It is told of once votes can be had under it.
    #expect(run(\.alpha, at: 0) == [.lease(1, since: instant(0), for: .seconds(2))])
    let renewal = alpha.advance(to: instant(500)).orders.first { $0.request == .renew(lease: 1) }
    alpha.take(.lease(1, for: .seconds(2)), to: renewal?.number ?? 0, at: instant(900))
    #expect(alpha.advance(to: instant(900)).news == [.lease(1, since: instant(500), for: .seconds(2))])
  }

  @Test mutating func `a change of which nobody knows whether it was made is looked up, and not made twice`() {
    _ = run(\.alpha, at: 0)
    alpha.claim([claim(1, term: 5)])
    let orders = alpha.advance(to: instant(10)).orders
    #expect(orders.count == 1)
    // It was made, and the answer got lost.
    for order in orders {
      _ = store.answer(order.request)
      alpha.take(.failed, to: order.number, at: instant(20))
    }
    let revision = store.entries["/b/web/master"]?.revision
    #expect(run(\.alpha, at: 500).contains(.granted(group: "web", claim: 1, lease: 1, term: 5)))
    #expect(store.entries["/b/web/master"]?.revision == revision)
  }

  @Test mutating func `a change that is made late, when it is not wanted any more, finds the entry changed`() throws {
    _ = run(\.alpha, at: 0)
    alpha.claim([claim(1, term: 5)])
    let late = try #require(alpha.advance(to: instant(10)).orders.first)
    alpha.take(.failed, to: late.number, at: instant(20))
    beta.claim([claim(7, term: 5)])
    #expect(run(\.beta, at: 30).last == .granted(group: "web", claim: 7, lease: 2, term: 5))
    guard case .outdated = store.answer(late.request) else { return #expect(Bool(false), "it was made") }
  }

  @Test mutating func `of two agents of one name the first has a vote, and its successor on the same host goes on`() {
    alpha.claim([claim(1, term: 5)])
    _ = run(\.alpha, at: 0)
    beta = Claimant(.init(node: "alpha", incarnation: 20, prefix: "/b/", span: .seconds(2)))
    beta.claim([claim(7, term: 6)])
    #expect(run(\.beta, at: 10).last == .withheld(group: "web", claim: 7, by: "another alpha"))
    // Only what dies leaves its name to others.
    var identity = Claimant.Identity(node: "alpha", incarnation: 30, prefix: "/b/", span: .seconds(2))
    identity.predecessor = 10
    alpha = Claimant(identity)
    alpha.claim([claim(1, term: 6)])
    #expect(run(\.alpha, at: 20).last == .granted(group: "web", claim: 1, lease: 3, term: 6))
  }

  @Test(arguments: [
    (["alpha", "beta", "gamma"], false), (["alpha", "beta"], true), (["*", "alpha", "gamma"], false),
    (["delta", "gamma"], true),
  ])
  mutating func `who counts other nodes than the others becomes no master`(nodes: [String], isGranted: Bool) {
    func claimant(_ name: String, _ incarnation: UInt64, _ nodes: [String]) -> Claimant {
      var identity = Claimant.Identity(node: name, incarnation: incarnation, prefix: "/b/", span: .seconds(2))
      identity.nodes = nodes
      return Claimant(identity)
    }
    alpha = claimant("alpha", 10, ["alpha", "beta"])
    beta = claimant("gamma", 20, nodes)
    _ = run(\.alpha, at: 0)
    beta.claim([claim(7, term: 5)])
    let withheld = ArbiterNews.withheld(group: "web", claim: 7, by: "alpha, whose configuration lists different nodes")
    #expect(run(\.beta, at: 10).last == (isGranted ? .granted(group: "web", claim: 7, lease: 2, term: 5) : withheld))
    // The current master stays while the hosts reload one after the other.
    beta.claim([claim(8, term: 5, isMaster: true)])
    #expect(run(\.beta, at: 20).last == .granted(group: "web", claim: 8, lease: 2, term: 5))
  }

  @Test mutating func `a thousand groups are claimed by sixteen requests`() {
    _ = run(\.alpha, at: 0)
    alpha.claim((0..<1000).map { LockRequest(group: "web\($0)", number: 1, term: 5, isMaster: true) })
    let orders = alpha.advance(to: instant(10)).orders
    #expect(orders.count == 16)
    for order in orders { alpha.take(store.answer(order.request), to: order.number, at: instant(20)) }
    #expect(alpha.advance(to: instant(20)).news.count == 1000)
    alpha.claim([])
    #expect(alpha.advance(to: instant(30)).orders.count == 16)
  }

  @Test mutating func `once a second the store is asked whether it could be written, too`() {
    func reads(at milliseconds: Int64) -> [StoreRequest] {
      let orders = alpha.advance(to: instant(milliseconds)).orders
      for order in orders { alpha.take(store.answer(order.request), to: order.number, at: instant(milliseconds)) }
      return orders.map(\.request).filter { if case .read = $0 { true } else { false } }
    }
    #expect(reads(at: 0) == [.read(prefix: "/b/", ifWritable: true)])
    #expect(reads(at: 500) == [])
    #expect(reads(at: 1000) == [.read(prefix: "/b/", ifWritable: true)])
  }

  @Test mutating func `somebody else's text in the place of a claim is left alone`() {
    store.entries["/b/web/master"] = StoreEntry(key: "/b/web/master", text: "do not touch", revision: 3, lease: 0)
    alpha.claim([claim(1, term: 5, [Release(incarnation: 0, term: .max)])])
    #expect(run(\.alpha, at: 0).last == .withheld(group: "web", claim: 1, by: "do"))
  }
}
