// The parts that all commands share which reach the nodes through ssh.

import ArgumentParser
import Base
import Glibc
import Rollout
import System

struct SSHArguments: ParsableArguments {
  @Option(help: "Log in as this user.")
  var user: String?

  @Option(
    name: .customLong("host"),
    help: ArgumentHelp(
      """
      How ssh reaches a node: [USER@]HOST[:PORT]. Repeatable. Default: its name if ~/.ssh/config has it, else its first \
      address.
      """,
      valueName: "node=destination"
    )
  )
  var hosts: [String] = []

  private var destinations: [String: String] {
    let pairs: [[Substring]] = hosts.map { $0.split(separator: "=", maxSplits: 1) }.filter { $0.count == 2 }
    return Dictionary(pairs.map { (String($0[0]), String($0[1])) }) { $1 }
  }

  func validate() throws {
    guard destinations.count == hosts.count else {
      throw ValidationError("--host takes NODE=DESTINATION, such as beta=admin@beta.example.org, once for each node")
    }
    if let wrong = destinations.values.filter({ SSHDestination($0) == nil }).min() {
      throw ValidationError("--host: \(quoted(wrong)) is not [USER@]HOST[:PORT], with a port from 1 to 65535")
    }
  }

  var ssh: SSH { SSH(destinations: destinations, user: user) }

  var options: RolloutOptions {
    var options = RolloutOptions()
    options.named = Set(destinations.keys)
    options.session = LoginSession.current
    options.owner = "process \(getpid()) on \(HostName.current)"
    return options
  }
}

/// A console with the operator's clock and ssh.
protocol OperatorConsole: Console {
  var ssh: SSH { get }
}

extension OperatorConsole {
  func connect(to node: String, at address: String) throws(RolloutError) -> any RemoteHost {
    try ssh.connect(to: node, at: address)
  }

  var now: Duration { BootClock.now - Instant(nanoseconds: 0) }

  func sleep(_ span: Duration) { usleep(UInt32(span / .microseconds(1))) }
}

extension Exit {
  /// Prints the error, and returns its exit status.
  static func complaining(of error: RolloutError) -> ExitCode {
    let details: String = error.details.map { "\n  " + $0 }.joined()
    Terminal.complain(error.message + details, hint: error.hint)
    return error.kind == .invalid ? invalidConfiguration : failed
  }
}
