// The scenarios that both products can be put through. Names mean the same as in `Scenario`.

import Base
import Testbed

/// An event that both products go through in a comparison.
package enum Incident: String, CaseIterable, Sendable {
  case stop
  case preemptiveReturn = "return"
  case standbyRestart = "standby-restart"
  case killAgent = "kill-agent"
  case kill
  case serviceCrash = "service-crash"
  case cable
  case powerOff = "power-off"
  case stall
  case pause
  case blip
  case hang
  case heartbeatsBlocked = "heartbeats-blocked"
  case partition

  /// A description of one line.
  package var summary: String {
    switch self {
    case .stop: Scenario.stop.summary
    case .preemptiveReturn: "the better host's agent starts and takes the address"
    case .standbyRestart: "the standby's agent is stopped and started again"
    case .killAgent: Scenario.killAgent.summary
    case .kill: Scenario.kill.summary
    case .serviceCrash: Scenario.serviceCrash.summary + "; a TCP probe watches it"
    case .cable: "the master's cable to the clients is pulled"
    case .powerOff: Scenario.powerOff.summary
    case .stall, .hang: "the master's agent and guardian stop (SIGSTOP) for \(length.readable)"
    case .pause: "the master's processes stop and its frames are dropped for \(length.readable)"
    case .blip: "the master's frames are dropped for \(length.readable)"
    case .heartbeatsBlocked: "the heartbeats between the hosts are dropped for \(length.readable)"
    case .partition: "all frames between the hosts are dropped for \(length.readable); clients reach both"
    }
  }

  /// The fault that hits the master; nil for an incident in which the standby's daemon starts.
  func fault(on master: Host) -> Fault? {
    switch self {
    case .stop: .stop(master)
    case .preemptiveReturn, .standbyRestart: nil
    case .killAgent: .kill(master, .agent)
    case .kill: .kill(master)
    case .serviceCrash: .crash(.web, on: master)
    case .cable: .cablePulled(master, path: 0)
    case .powerOff, .blip: .powerOff(master)
    case .stall, .hang: .freeze(master)
    case .pause: .pause(master)
    case .heartbeatsBlocked: .heartbeatsBlocked
    case .partition: .partition
    }
  }

  /// How long the fault lasts; zero if it is never undone.
  var length: Duration {
    switch self {
    case .stall: .milliseconds(200)
    case .pause, .blip: .seconds(1)
    case .hang, .heartbeatsBlocked, .partition: .seconds(5)
    case .stop, .preemptiveReturn, .standbyRestart, .killAgent, .kill, .serviceCrash, .cable, .powerOff: .zero
    }
  }

  /// How long the pair is watched. That covers keepalived's takeover, 3.6 s, and the end of Baton's ride-through.
  var observation: Duration { max(.milliseconds(4_500), length + .milliseconds(1_500)) }

  /// Whether the other host has to take over under any product.
  var forcesTakeover: Bool {
    [.stop, .preemptiveReturn, .kill, .serviceCrash, .cable, .powerOff, .hang].contains(self)
  }
}
