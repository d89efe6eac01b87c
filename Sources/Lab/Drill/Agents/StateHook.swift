// A script that serves as Baton's state hooks and as keepalived's notify scripts.

import Testbed

/// The script's job. Its argument is the new state, which it logs when it is done.
package enum StateHook: Hashable, Sendable {
  case logs
  /// Restarts nginx and the server of the checked connections, on `master` and on `backup`.
  case restartsService
  /// Starts nginx on `master`, and stops it in the other states.
  case startsService

  static let states: [String] = ["master", "backup", "fault"]

  static func path(on host: Host) -> String { host.directory + "/hook" }

  /// The states for which the script has run on a host, in order.
  package static func runs(on host: Host) -> [String] {
    (Files.text(of: host.directory + "/hook.log") ?? "").split(separator: "\n").map { String($0) }
  }

  func install(on host: Host) throws(DrillError) {
    guard let nginx = Tool.find("nginx") else { throw DrillError("find", "nginx", "not installed") }
    let action: String =
      switch self {
      case .logs: ""
      case .restartsService: "[ $1 = fault ] || { send HUP \(Load.pidFile(on: host)); stop; start; }"
      case .startsService: "stop; [ $1 != master ] || start"
      }
    let script: String = """
      #!/bin/sh
      cd \(host.directory) || exit
      send() { [ -s $2 ] && kill -$1 $(cat $2); }
      stop() { send KILL nginx.pid && sleep 0.05; rm -f nginx.pid; }
      start() {
        setsid \(nginx) -p \(host.directory) -c \(host.directory)/nginx.conf </dev/null >>service.log 2>&1 &
        for _ in $(seq 100); do [ -s nginx.pid ] && break; sleep 0.02; done
      }
      \(action)
      echo $1 >>hook.log

      """
    try Files.write(script, to: Self.path(on: host), mode: 0o755)
  }
}
