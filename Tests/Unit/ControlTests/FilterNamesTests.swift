// Which names a filter for events may have.

import Control
import Testing

/// A cluster whose journal remembers a group, a node and a kind that are gone.
private struct Cluster: NameSource {
  var isStalled = false
  var hasDisk = true

  func status(group: String?) throws(ControlError) -> StatusReport {
    guard !isStalled else { throw .timeout(path: "/x", after: .zero) }
    if let group, group != "web" { throw .refused(.unknownGroup(group, known: ["web"])) }
    return Samples.status
  }

  func page(of limit: Int, matching filter: EventFilter) throws(ControlError) -> [EventRecord] {
    guard hasDisk else { throw .refused(Failure(.internal, "the disk hangs")) }
    let record = EventRecord(
      sequence: 1,
      time: Samples.time,
      level: .info,
      group: "shop",
      kind: EventKind(rawValue: "novel"),
      message: "",
      fields: ["node": "retired", "to": "master"]
    )
    return filter.reachesBack && filter.admits(record) ? [record] : []
  }

  func refusal(of filter: EventFilter) -> String? {
    do throws(ControlError) {
      try checkNames(in: filter)
      return nil
    } catch {
      return if case .refused(let failure) = error { failure.description } else { "\(error)" }
    }
  }
}

@Test(
  arguments: [
    (EventFilter(group: "web", kinds: EventKind.all(in: "peer, hook"), node: Samples.nodes[1].name), nil),
    (EventFilter(group: "shop", kinds: EventKind.all(in: "novel"), node: "retired"), nil),
    (EventFilter(kinds: EventKind.all(in: "peer,transitions")), "did you mean `transition`?"),
    (EventFilter(kinds: EventKind.all(in: "failover")), "`transition,master,outage`"),
    (EventFilter(kinds: EventKind.all(in: "xyzzy")), "kinds are: action, "),
    (EventFilter(group: "wbe"), "did you mean `web`?"),
    (EventFilter(node: Samples.nodes[1].name + "x"), "did you mean `\(Samples.nodes[1].name)`?"),
    (EventFilter(node: "master"), "there is no node"),
  ] as [(EventFilter, String?)]
)
private func `a name must be in the file or in the journal`(filter: EventFilter, hint: String?) {
  let refusal = Cluster().refusal(of: filter)
  #expect(hint.map { refusal?.contains($0) == true } ?? (refusal == nil), "\(refusal ?? "accepted")")
}

@Test(arguments: [Cluster(isStalled: true), Cluster(hasDisk: false)])
private func `names pass if the daemon cannot tell`(cluster: Cluster) {
  #expect(cluster.refusal(of: EventFilter(group: "wbe", node: "nobody")) == nil)
}
