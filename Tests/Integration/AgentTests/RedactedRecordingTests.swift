// A recording that is handed to others holds no secret, and still leads to the same decisions.

import Base
import ConfigFile
import Election
import Recording
import Settings
import Testing

@Suite struct RedactedRecordingTests {
  private func settings(_ secret: String) throws -> ClusterSettings {
    let text = """
      cluster: shop
      key-file: /etc/baton/key
      nodes: { alpha: { address: 192.0.2.11 }, beta: { address: 192.0.2.12 } }
      groups:
        web:
          virtual-addresses: [192.0.2.10/24 on eth0]
          priority: { alpha: 200, beta: 100 }
          protocol: vrrp
          virtual-router: 7
          vrrp: { version: 2, password: \(secret) }
          hooks: { master: [/bin/hook, \(secret)], backup: [/bin/hook \(secret)] }
          services: { http: { port: 80, servers: [10.0.0.1], probe: { http: "/?\(secret)" } } }
          probes:
            arguments: { exec: [/bin/check, \(secret)] }
            path: { http: "http://127.0.0.1/health?\(secret)" }
            send: { tcp: 127.0.0.1:25, send: \(secret) }
            password: { udp: 127.0.0.1:25, send: \(secret) }
        cloud:
          virtual-addresses: [192.0.2.20/24 on eth0]
          priority: { alpha: 200, beta: 100 }
          provider: [/bin/cloud, \(secret)]
      """
    return try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "alpha").settings
  }

  @Test func `secrets are gone, and a reload that changes them still shows`() throws {
    let (old, new) = (try settings("hunter2"), try settings("hunter3"))
    let now = Instant(nanoseconds: 1_000_000_000)
    var node = Node(settings: old, bootID: 1, at: now)
    let checkpoint = try StateCoding.encode(node)
    let inputs: [Input] = [.start] + [old, new, old].map { .reconfigure($0, fingerprint: $0.fingerprint) }
    var (log, generator) = (FlightLog(), Ones())
    _ = node.handle(inputs, at: now, using: &generator)
    let whole = FlightRecording(
      version: "\(Version.current)",
      wallClock: 0,
      segments: [.init(checkpoint: checkpoint, log: log.bytes(for: inputs, at: now))],
      end: try StateCoding.encode(node)
    )
    // A list of bytes has a tag between each two.
    let letters = { (flight: FlightRecording) in String(decoding: flight.bytes.filter { $0 > 32 }, as: UTF8.self) }
    #expect(letters(whole).contains("hunter"))
    #expect(["hunter", "/bin/check", "/health"].map { letters(whole.redacted).contains($0) } == [false, true, true])

    var loaded: [ClusterSettings] = []
    let isSame = try FlightRecording(whole.redacted.bytes).replay { turn, _ in
      for case .reconfigure(let settings, _) in turn.inputs { loaded.append(settings) }
    }
    #expect(isSame == true && loaded.map { $0 == loaded.first } == [true, false, true])
  }

  /// A replay draws the same where no numbers were recorded.
  private struct Ones: RandomNumberGenerator {
    let number: UInt64 = 1

    func next() -> UInt64 { number }
  }
}
