// The OpenAPI document says of every answer what it is.

import Control
import Foundation
import Testing

@testable import StatusServer

@Suite("OpenAPI document")
struct DescriptionTests {
  private let document: [String: Any]

  init() throws {
    let object = try JSONSerialization.jsonObject(with: Data(PackageResources.openapi_json))
    document = try #require(object as? [String: Any])
  }

  @Test func `every key of a status, an event and a failure is described`() throws {
    var status = Sample.status()
    status.groups[0].probes = [
      ProbeReport(
        name: "http",
        kind: "http",
        target: "GET http://127.0.0.1/",
        verdict: .passing,
        lastOutcome: "passed",
        latencyMicroseconds: 100,
        consequence: "ineligible",
        since: Sample.time,
        peers: ProbePeersReport(rule: "both", verdict: .passing, found: [.init(node: "beta", outcome: "passed")])
      )
    ]
    var session = BGPSessionReport(peer: "192.0.2.1", autonomousSystem: 65000, state: .idle)
    session.lastError = .init(kind: "refused", message: "connection refused")
    status.groups[0].healthPort = HealthPortReport(port: 62500, listening: true)
    status.bgp = BGPReport(autonomousSystem: 65001, sessions: [session])
    status.groups[0].pendingMove = PendingMoveReport(node: "beta", cause: .failback)
    status.groups[0].rideThrough = RideThroughReport(limit: .seconds(3), provisionalFor: "beta", barred: nil)
    status.nodes[0].unansweredEchoes = ["eth0"]
    status.nodes[0].lateness = LatenessReport(worst: .milliseconds(4), tolerated: .milliseconds(73))
    status.groups[0].provider = ProviderReport(program: "/bin/cloud", addresses: ["203.0.113.7"])
    status.groups[0].provider?.failure = .init(action: "move", kind: "denied", cause: "bad token")
    var event = Sample.event(1, "web: backup -> master")
    event.groups = ["web", "mail"]
    try check(status, is: "Status")
    try check(event, is: "Event")
    try check(Sample.services(), is: "Services")
    try check(Failure(.busy, "busy", hint: "wait"), is: "Failure")
  }

  private func check(_ value: some Encodable, is name: String) throws {
    let object = try JSONSerialization.jsonObject(with: Data(try JSONText.line(value).utf8))
    try compare(object, with: ["$ref": "#/components/schemas/\(name)"], at: name)
  }

  /// Compares keys, all the way down.
  private func compare(_ value: Any, with schema: [String: Any], at place: String) throws {
    if let name = (schema["$ref"] as? String)?.split(separator: "/").last {
      let schemas = (document["components"] as? [String: Any])?["schemas"] as? [String: Any]
      return try compare(value, with: try #require(schemas?[String(name)] as? [String: Any], "\(name)"), at: place)
    }
    if value is NSNull { return }
    if let choices = schema["oneOf"] as? [[String: Any]] {
      return try compare(value, with: try #require(choices.first), at: place)
    }
    if let object = value as? [String: Any], let properties = schema["properties"] as? [String: [String: Any]] {
      #expect(Set(object.keys) == Set(properties.keys), "\(place)")
      for (key, value) in object {
        if let property = properties[key] { try compare(value, with: property, at: "\(place).\(key)") }
      }
    } else if let list = value as? [Any] {
      let items = try #require(schema["items"] as? [String: Any], "\(place)")
      for value in list { try compare(value, with: items, at: place) }
    }
  }
}
