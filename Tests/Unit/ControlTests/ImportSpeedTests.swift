// What `baton import` does with `--fast`, and the times in its report.

import ConfigFile
import Testing

@testable import baton

private func speed(_ groups: [String], fast: Bool, timeout: String = "2740ms") throws -> ImportSpeed {
  let entries = groups.enumerated().map { number, keys in
    "  g\(number): { virtual-addresses: [192.0.2.1\(number)/24 on eth0], priority: { a: 150, b: 100 }\(keys) }"
  }
  let text = """
    cluster: main
    key-file: key
    heartbeat: { timeout: \(timeout) }
    nodes: { a: { address: 192.0.2.1 }, b: { address: 192.0.2.2 } }
    groups:
    \(entries.joined(separator: "\n"))
    """
  let settings = try NodeConfiguration.parse(text: text, fileName: "baton.yaml", hostName: "a").settings
  return ImportSpeed(settings, keepalived: [.milliseconds(3109)], isFastWanted: fast)
}

private let hooks = ", hooks: { master: /bin/true }"
private let balanced = ", direct-return: true"

@Test(arguments: [
  ("", false, "costs about 2.7 s (keepalived: 3.1 s), or 0.2 s if you import with `--fast`"),
  ("", true, "With `--fast`, a power failure costs about 0.2 s instead of 2.7 s"),
  (hooks, false, "or 0.2 s if you import with `--fast`"),
  (hooks, true, "With `--fast`, a power failure costs about 0.2 s instead of 2.7 s"),
  (", preempt: false", true, "With `--fast`, a power failure costs about 0.2 s instead of 2.7 s"),
  (balanced, false, "costs about 2.7 s (keepalived: 3.1 s); `--fast` lists the obstacles to 0.2 s"),
  (balanced, true, "costs about 2.7 s (keepalived: 3.1 s), not 0.2 s: `--fast` has kept the timeout"),
])
private func `an import names both times`(keys: String, fast: Bool, line: String) throws {
  let speed = try speed([keys], fast: fast)
  #expect(speed.outageLine.contains(line) && (speed.notes + [speed.outageLine]).allSatisfy { $0.count <= 100 })
  #expect((speed.written.timeout == nil) == (fast && keys != balanced))
  #expect(speed.notes.contains { $0.contains("promotes, mounts, or stops") } == (fast && keys == hooks))
}

@Test func `one group without ride-through keeps the timeout, and each is named with its obstacle`() throws {
  let speed = try speed(["", hooks, ", preempt: false", balanced, balanced + hooks], fast: true)
  let text = speed.notes.joined(separator: "\n")
  #expect(!speed.omitsTimeout)
  #expect(["g0", "g1", "g2"].filter { text.contains($0) } == [])
  #expect(text.contains("g3, g4: balanced connections"))
  #expect(text.contains("then need `run-hooks: when-final`"))
  #expect(!text.contains("has written"))
}

@Test func `with VRRP its timers decide the outage`() throws {
  let speed = try speed([", protocol: vrrp, virtual-router: 9"], fast: true, timeout: "1990ms")
  #expect(!speed.omitsTimeout && speed.notes.contains { $0.contains("g0: VRRP") })
  #expect(speed.notes.contains { $0.contains("stalls for 2 s releases") })
  #expect(speed.outageLine.contains("about 3.1 s (keepalived: 3.1 s); `--fast` gives 0.2 s only without VRRP"))
}

@Test(
  arguments: [
    ("process: nginx, debounce: 4s", "4 s"), ("exec: /bin/true, interval: 2s, fall: 2", "4.2 s"),
    ("http: 'http://127.0.0.1/', interval: 2s, fall: 3, debounce: 4s", "6.2 s"),
    ("exec: /bin/true, on-failure: ignore", nil), ("interface: eth1", nil),
  ] as [(String, String?)]
)
private func `an import says how long a crashed service goes unnoticed`(probe: String, time: String?) throws {
  let line = try speed([", probes: { up: { \(probe) } }"], fast: true).probeLines.first
  #expect(time.map { line?.contains("up to \($0) ") == true } ?? (line == nil))
}
