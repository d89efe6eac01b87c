// What is answered, without a server around it.

import Control
import Foundation
import HTTPTypes
import Testing

@testable import StatusServer

@Suite("Status over HTTP")
struct ResponderTests {
  @Test(arguments: [
    ("/", 200), ("/healthz", 200), ("/readyz", 200), ("/api/v1/status", 200), ("/api/v1/events", 200),
    ("/api/v1/services", 200), ("/openapi.json", 200), ("/groups/web/master", 200), ("/groups/web/backup", 503),
    ("/groups/mail/master", 404),
    ("/groups/web", 404), ("/groups/web/master/", 404), ("//", 404), ("/api/v1/events?limit=x", 400),
    ("/api/v1/events?group=web", 400), ("/api/v1/events?limit=1&since=7", 200),
  ])
  func `while the agent answers, each path says what it is for`(path: String, status: Int) async throws {
    #expect(try await ask(path).status == status)
  }

  @Test(arguments: [
    ("/", 200), ("/healthz", 200), ("/openapi.json", 200), ("/readyz", 503), ("/api/v1/status", 503),
    ("/api/v1/events", 503), ("/api/v1/services", 503), ("/groups/web/master", 503), ("/groups/mail/master", 503),
  ])
  func `an answer of long ago is not how things stand`(path: String, status: Int) async throws {
    #expect(try await ask(path, Sample.view(heard: .seconds(2))).status == status)
    #expect(try await ask(path, Sample.view(nil)).status == status)
    var ended = Sample.view()
    ended.obstacle = .notRunning(path: ended.path)
    #expect(try await ask(path, ended).status == status)
  }

  @Test func `the metrics of a silent agent say so and nothing else`() async throws {
    let answer = try await ask("/metrics", Sample.view(heard: .seconds(2)))
    #expect(answer.status == 200 && answer.body.hasSuffix("\nbaton_up 0\n") && !answer.body.contains("baton_group"))
  }

  @Test func `a report of almost two seconds ago still counts`() async throws {
    #expect(try await ask("/groups/web/master", Sample.view(heard: .milliseconds(1500))).status == 200)
  }

  @Test func `JSON is that of the command line`() async throws {
    #expect(try await ask("/api/v1/status").body == (try JSONText.line(Sample.status())) + "\n")
    #expect(
      try await ask("/api/v1/events?limit=1").body == (try JSONText.line([Sample.event(8, "web: backup -> master")]))
        + "\n"
    )
  }

  @Test func `services that are not known yet are not taken for none`() async throws {
    var view = Sample.view()
    #expect(try await ask("/api/v1/services", view).body == (try JSONText.line(Sample.services())) + "\n")
    view.services = nil
    #expect(try await ask("/api/v1/services", view).status == 503)
  }

  @Test func `an error says what is wrong and what to do`() async throws {
    let answer = try await ask("/groups/mail/master")
    let failure = try JSONDecoder().decode(Failure.self, from: Data(answer.body.utf8))
    #expect(failure == .unknownGroup("mail", known: ["web"]))
  }

  @Test(arguments: [HTTPRequest.Method.post, .put, .delete, .options])
  func `nothing changes anything`(method: HTTPRequest.Method) async throws {
    let answer = try await ask("/groups/web/master", method: method)
    #expect(answer.status == 405 && answer.headers[.allow] == "GET, HEAD")
  }

  @Test func `HEAD answers as GET does, without the body`() async throws {
    let (full, head) = (try await ask("/api/v1/status"), try await ask("/api/v1/status", method: .head))
    #expect(head.status == 200 && head.body.isEmpty && head.headers[.contentLength] == "\(full.body.utf8.count)")
  }

  @Test func `with a token, only those who know it get an answer`() async throws {
    let token = "0123456789abcdef0123"
    let basic = Data("anybody:\(token)".utf8).base64EncodedString()
    for (header, status) in [
      (nil, 401), ("Bearer \(token)", 200), ("bearer \(token)", 200), ("Basic \(basic)", 200), ("Bearer x", 401),
      ("Basic \(token)", 401), ("Bearer", 401), ("Bearer \(token) \(token)", 401),
    ] {
      let headers: HTTPFields = header.map { [.authorization: $0] } ?? [:]
      #expect(try await ask("/api/v1/status", headers: headers, token: token).status == status, "\(header ?? "none")")
    }
    #expect(try await ask("/healthz", token: token).status == 200)
  }

  private func ask(
    _ path: String,
    _ view: AgentView = Sample.view(),
    method: HTTPRequest.Method = .get,
    headers: HTTPFields = [:],
    token: String? = nil
  ) async throws -> (status: Int, headers: HTTPFields, body: String) {
    let responder = Responder(
      look: { _ in view },
      live: LivePage(),
      metrics: MetricsSource(path: view.path),
      token: token.map(TokenCheck.init)
    )
    let response = await responder.respond(to: request(method, path, headers))
    return (response.status.code, response.headers, try await text(of: response))
  }
}
