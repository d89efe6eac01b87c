// What baton-web decides about an action before batond sees it.

import Control
import HTTPTypes
import Testing

@testable import StatusServer

@Suite("Actions over HTTP")
struct ActionTests {
  private static func head(_ query: String, _ headers: [String: String]) throws -> HTTPRequest {
    var fields: HTTPFields = [:]
    for (name, value) in headers { fields[try #require(HTTPField.Name(name))] = value }
    let path: String = "/api/v1/actions/\(query)"
    return HTTPRequest(method: .post, scheme: nil, authority: "localhost:7113", path: path, headerFields: fields)
  }

  private static func read(_ action: Action, _ query: String, _ headers: [String: String] = [:]) throws -> Command {
    let all: [String: String] = headers.merging([ActionRequest.tokenHeader: "secret"]) { own, _ in own }
    return try ActionRequest(action, try head("\(action.rawValue)?\(query)", all)).command
  }

  @Test func `parameters become the command`() throws {
    #expect(try Self.read(.handover, "group=web&to=beta") == .handover(group: "web", to: "beta"))
    #expect(try Self.read(.maintenance, "on=true&forSeconds=60") == .maintenance(on: true, forSeconds: 60))
    let drain = ServerDrainRequest(service: "http", group: nil, server: "[fd00::1]:80", isOn: false)
    #expect(try Self.read(.drain, "service=http&server=%5Bfd00%3A%3A1%5D%3A80&on=false") == .drain(drain))
  }

  @Test(arguments: [
    "", "on=yes", "on=", "on=true&on=false", "on=false&forSeconds=1", "on=true&forSeconds=0", "on=true&node=b",
  ])
  func `a parameter is honoured or refused`(query: String) {
    #expect(#expect(throws: Refusal.self) { try Self.read(.maintenance, query) }?.status == .badRequest)
  }

  @Test(arguments: [
    ["origin": "http://localhost:8080"], ["origin": "null"], ["origin": "http://localhost:7113.example.org"],
    ["sec-fetch-site": "cross-site"], ["sec-fetch-site": "same-site", "origin": "http://localhost:7113"],
    ["baton-action-token": ""],
  ])
  func `another origin, or no token, is refused`(headers: [String: String]) {
    #expect(#expect(throws: Refusal.self) { try Self.read(.maintenance, "on=true", headers) }?.status == .forbidden)
  }

  @Test(arguments: [
    ["origin": "http://localhost:7113"], ["sec-fetch-site": "same-origin", "origin": "https://proxy.example"],
  ])
  func `the page's own origin is admitted`(headers: [String: String]) throws {
    #expect(try Self.read(.maintenance, "on=true", headers) == .maintenance(on: true, forSeconds: nil))
  }

  @Test func `buttons are shown only where actions are enabled and the status is fresh`() {
    var status: StatusReport = Sample.status()
    #expect(!ActionsPart(status: status, services: nil, isStale: false).html.text.contains("<button"))
    status.actions = true
    #expect(!ActionsPart(status: status, services: nil, isStale: true).html.text.contains("<button"))
    let text: String = ActionsPart(status: status, services: Sample.services(), isStale: false).html.text
    for label in ["Start maintenance on alpha", "Hand web over to beta", ":80 in web/http"] {
      #expect(text.contains("\(label)</button>"))
    }
  }
}
