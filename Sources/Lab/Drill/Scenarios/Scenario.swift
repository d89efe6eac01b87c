// What can happen to a pair of hosts, and what may come of it. The budgets are what the product promises, as formulas
// of the heartbeat interval: a table that says "pass" has measured them.

import Base
import Election
import Settings
import Testbed

/// One thing that happens to a pair of hosts.
package enum Scenario: String, CaseIterable, Sendable {
  case quiet
  case stop
  case killAgent = "kill-agent"
  case killGuardian = "kill-guardian"
  case kill
  case hangAgent = "hang-agent"
  case hang
  case serviceCrash = "service-crash"
  case failedProbe = "failed-probe"
  case cable
  case cableOfTwo = "cable-of-two"
  case powerOff = "power-off"
  case partition
  case heartbeatsBlocked = "heartbeats-blocked"
  case preemptiveReturn = "return"
  case handover
  case loss30 = "loss-30"
  case loss50 = "loss-50"
  case attack
  case stress

  /// What happens, in a line.
  package var summary: String {
    switch self {
    case .quiet: "nothing: what the drill itself adds to the figures"
    case .stop: "the master's agent is stopped (SIGTERM)"
    case .killAgent: "the master's agent is killed (SIGKILL), its guardian and its host live"
    case .killGuardian: "the master's guardian is killed (SIGKILL), the agent lives"
    case .kill: "the master's agent and guardian are killed at once (SIGKILL); the host lives"
    case .hangAgent: "the master's agent hangs (SIGSTOP) and later wakes up; its guardian lives"
    case .hang: "the master's agent and guardian hang (SIGSTOP) and later wake up"
    case .serviceCrash: "the service behind the address is killed on the master"
    case .failedProbe: "the service's health check starts to fail on the master; it still answers clients"
    case .cable: "the master's only cable is pulled"
    case .cableOfTwo: "the master's cable to the clients is pulled; a second network joins the hosts"
    case .powerOff: "the master's host loses power: all its frames are dropped"
    case .partition: "the hosts cannot hear each other, clients reach both; then the network heals"
    case .heartbeatsBlocked: "a firewall drops the heartbeats between the hosts, and nothing else"
    case .preemptiveReturn: "the better host's agent starts again and takes the address back"
    case .handover: "the operator moves the address to the other host"
    case .loss30: "30 % of all frames between the hosts are lost, in both directions"
    case .loss50: "50 % of all frames between the hosts are lost, in both directions"
    case .attack: "a third host replays, reflects, forges, truncates and bit-flips heartbeats"
    case .stress: "every host is short of processor time (stress-ng --cpu 8), the agents have real-time priority"
    }
  }

  /// The scenarios that are over in seconds.
  package static let quick = allCases.filter { !$0.lasts }

  /// Whether it goes on for as long as the drill is told to.
  var lasts: Bool { [.loss30, .loss50, .attack, .stress].contains(self) }

  /// Whether the address moves without a last word of the master's agent, which therefore sends no final list of connections.
  var isUnannounced: Bool { [.killAgent, .kill, .hangAgent, .hang, .cable, .powerOff, .partition].contains(self) }

  /// How many networks join the hosts.
  var paths: Int { self == .cableOfTwo ? 2 : 1 }

  /// Whether a better host takes the address back by itself; an operator's handover should stay, and so should what
  /// follows a death, lest the return be measured with it.
  var preempt: Bool {
    switch self {
    case .handover, .killAgent, .killGuardian, .kill, .hangAgent, .hang: false
    case .quiet, .stop, .serviceCrash, .failedProbe, .cable, .cableOfTwo, .powerOff, .partition, .preemptiveReturn,
      .heartbeatsBlocked, .loss30, .loss50, .attack, .stress:
      true
    }
  }

  /// Why it cannot be made to happen on this machine, or nil when it can.
  package var obstacle: String? {
    self == .stress && Tool.find("stress-ng") == nil ? "stress-ng is not installed" : nil
  }

  /// What the product promises.
  ///
  /// - Parameter virtualMAC: Whether the address has a MAC address that moves along. Its interface has to be made then.
  package func budget(interval: Duration, virtualMAC: Bool = false) -> Budget {
    // From the fault to the first answer of the other host, where nobody can tell it: at best a bit more than an
    // interval, and never before the dead master's lease must have run out (Docs/Design/Detection.md).
    let unannounced = Budget(
      median: max(interval.scaled(by: 1.5), interval + .milliseconds(15)),
      worst: max(interval.scaled(by: 2.1), interval + .milliseconds(25))
    )
    // The client counts whole milliseconds, and reads the same move as 3 or 4. `make benchmark` shows smaller changes.
    let planned = Budget(median: .milliseconds(virtualMAC ? 6 : 4))
    // The lease has run out by the time of detection: nobody else answers then.
    let unreleased = Budget(worst: Timing(interval: interval).detectionTime() + .milliseconds(20))
    // A lease outlives the next heartbeat by three quarters of an interval; no shorter standstill can end it.
    let standstill = interval / 2
    let untouched = Budget(median: .milliseconds(3), takeovers: 0, standstill: standstill)
    switch self {
    case .quiet, .killGuardian, .attack, .heartbeatsBlocked: return untouched
    case .stop, .failedProbe, .preemptiveReturn, .handover: return planned
    case .serviceCrash, .cableOfTwo: return Budget(median: .milliseconds(10))
    case .cable, .powerOff: return unannounced
    case .killAgent: return Budget(worst: .milliseconds(10))
    case .kill, .hangAgent, .hang: return unreleased
    case .partition: return Budget(median: .milliseconds(10), twoHosts: unannounced.worst ?? .zero)
    case .loss30, .loss50, .stress: return Budget(takeovers: 0, standstill: standstill)
    }
  }
}
