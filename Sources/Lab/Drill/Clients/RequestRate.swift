// The client that asks as fast as it can.

import Base
import Testbed

extension Lab {
  /// How many requests a second wrk gets answered at the VIP.
  func requestRate(for duration: Duration, keepsAlive: Bool = true) throws(DrillError) -> Double {
    var command: [String] = ["ip", "netns", "exec", clientNamespace, "wrk", "--threads", "1", "--connections", "32"]
    command += ["--duration", "\(max(duration.nanoseconds / 1_000_000_000, 1))s"]
    if !keepsAlive { command += ["--header", "Connection: close"] }
    let said: String = try Tool.run(command + ["http://\(Self.virtualAddress)/"])
    let line: Substring? = said.split(separator: "\n").first { $0.hasPrefix("Requests/sec:") }
    guard let rate = line?.split(separator: " ").last.flatMap({ Double($0) }), rate > 0, !said.contains("Non-2xx")
    else { throw DrillError("measure throughput with", "wrk", said) }
    return rate
  }
}
