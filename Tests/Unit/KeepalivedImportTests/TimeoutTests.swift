// The imported timeout, against keepalived's timers as the RFCs define them.

import Base
import ConfigFile
import Testing

private struct Times {
  /// The longest stall that never costs the lease.
  let stall: Duration
  /// The average outage after a power failure.
  let outage: Duration

  init(_ pair: ImportedPair) {
    let settings = pair.configuration.settings
    let range = ConfigurationReport(pair.configuration).detection.outage
    (stall, outage) = (settings.timing.heldLease - settings.interval, (range.lowerBound + range.upperBound) / 2)
  }
}

@Test(arguments: [(2, 1.0), (2, 3.0), (2, 20.0), (3, 0.02), (3, 0.1), (3, 0.25), (3, 1.0), (3, 10.0)], [1, 100, 253])
private func `keepalived's patience is kept, and a power failure costs no more`(timer: (Int, Double), backup: Int)
  throws
{
  let (version, interval) = (timer.0, Duration.seconds(timer.1))
  let pair = try ImportedPair("version \(version)§advert_int \(timer.1)", own: ["priority 254", "priority \(backup)"])
  let masterDown = interval * 3 + (version == 2 ? .seconds(1) : interval) * (256 - backup) / 256
  let times = Times(pair)
  #expect(times.outage <= masterDown - interval / 2)
  // Heartbeats that are as frequent as the advertisements leave no room for the lease's margins.
  let margins: Duration = timer.1 > 0.1 ? .zero : .milliseconds(16)
  #expect(times.stall + margins >= masterDown - interval)
  #expect(times.stall <= masterDown - interval + .milliseconds(11))
}

@Test(arguments: [
  ("", "2740ms"), ("down_timer_adverts 5", "4760ms"), ("track_script { up }", "2500ms"), ("nopreempt", "2740ms"),
])
private func `the timeout follows the backup's effective priority and its count`(line: String, timeout: String) throws {
  let pair = try ImportedPair(line, outside: ["vrrp_script up {§script /bin/up§weight 60§}"])
  #expect(pair.has("heartbeat: { timeout: \(timeout) }"))
}

@Test func `without preemption, a power failure of the lower-ranked master costs no more either`() throws {
  let times = Times(try ImportedPair("nopreempt", own: ["priority 250", "priority 10"]))
  #expect(times.outage <= .milliseconds(2523) && times.outage > .milliseconds(2500))
}

@Test func `beside VRRP the lease ends within two advertisements`() throws {
  #expect(try ImportedPair(keepsVRRP: true).has("heartbeat: { timeout: 1990ms }"))
}

@Test(arguments: Sample.all)
private func `the fast file lacks the timeout, and its hooks wait`(sample: Sample) {
  let result = sample.read()
  let fast = result.fastText.split(separator: "\n")
  let keys = fast.indices.filter { fast[$0].hasPrefix("    run-hooks: when-final ") }
  let hooks = fast.indices.filter { fast[$0] == "    hooks:" }
  #expect(keys.map { $0 + 1 } == hooks)
  let lines: [[Substring]] = [result.text.split(separator: "\n"), fast.filter { !$0.hasPrefix("    run-hooks:") }]
  #expect(lines[1] == lines[0].filter { !$0.hasPrefix("heartbeat: { timeout") && !$0.contains("Without `timeout`") })
  #expect(lines[1].count < lines[0].count)
}
