// The action token: its file, and what it permits.

import ConfigFile
import Control
import ControlServer
import Foundation
import Journal
import Testing

@Suite("Action token")
struct ActionTokenTests {
  private let token = String(repeating: "a", count: 64)
  private let peer = ControlPeer(process: 1, user: 900, group: 900)
  private let actions: [Command] = [
    .handover(group: "web", to: "beta"), .maintenance(on: true, forSeconds: 60),
    .drain(ServerDrainRequest(service: "http", group: "web", server: "10.0.0.11", isOn: false)),
  ]

  @Test func `it permits three commands, and each use is in the journal`() {
    let stage = ServicesStage()
    stage.status.actions.configure(ActionToken(token))
    for command in actions { #expect(stage.router.refusal(of: command, token: token, from: peer) == nil) }
    for command in [Command.record, .probe(name: "http", group: nil), .stats] {
      #expect(stage.router.refusal(of: command, token: token, from: peer)?.code == .notPermitted)
    }
    stage.loop.run()
    let expected: [String] = [
      "handover of web to beta", "maintenance on for 60 s", "end of the drain of 10.0.0.11 in http",
    ]
    #expect(
      stage.journal.last(10, after: nil).filter { $0.kind == "action" }.map(\.message)
        == expected.map { "requested with the action token: \($0) (on the control socket, UID 900)" }
    )
  }

  @Test func `wrong tokens are refused, and do not flood the journal`() {
    let stage = ServicesStage()
    stage.status.actions.configure(ActionToken(token))
    for length in 0..<64 {
      let command: Command = .handover(group: "web\(length)", to: nil)
      #expect(stage.router.refusal(of: command, token: String(token.prefix(length)), from: peer)?.code == .notPermitted)
    }
    stage.loop.run()
    let records: [EventRecord] = stage.journal.last(100, after: nil).filter { $0.kind == "action" }
    #expect((1...10).contains(records.count) && records.allSatisfy { $0.level == .warning })
  }

  @Test func `no token is taken while actions are off`() {
    let stage = ServicesStage()
    for command in actions { #expect(stage.router.refusal(of: command, token: "", from: peer) == .actionsAreOff) }
  }

  @Test func `its file must be there, private and long enough, except on a witness`() throws {
    let path: String = FileManager.default.temporaryDirectory.appendingPathComponent("token-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: path) }
    let text: String = """
      cluster: shop
      key-file: key
      control: { action-token-file: \(path) }
      nodes: { a: { address: 192.0.2.11 }, b: { address: 192.0.2.12 }, w: { address: 192.0.2.13, role: witness } }
      groups: { web: { virtual-addresses: [192.0.2.10/24 on eth0], priority: { a: 200, b: 100 } } }
      """
    func load(on node: String = "a") throws -> ActionToken? {
      try ActionToken.load(for: try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: node))
    }
    #expect(try load(on: "w") == nil)
    #expect(throws: ConfigurationErrors.self) { try load() }
    try ActionToken.generate(path: path)
    let written = String(try String(contentsOfFile: path, encoding: .utf8).dropLast())
    #expect(try load()?.matches(written) == true && written.count == 64)
    #expect(throws: KeyGenerationError.self) { try ActionToken.generate(path: path) }
    chmod(path, 0o640)
    #expect(throws: ConfigurationErrors.self) { try load() }
    chmod(path, 0o600)
    try "short\n".write(toFile: path, atomically: false, encoding: .utf8)
    #expect(throws: ConfigurationErrors.self) { try load() }
  }
}
