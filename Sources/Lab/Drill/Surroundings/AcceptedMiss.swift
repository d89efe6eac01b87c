// Where Baton is known to be worse than keepalived, why that is accepted, and how bad it may get. Any other miss fails the drill.

import Base

/// The accepted misses of one scenario that have one reason.
struct AcceptedMiss: Equatable, Sendable {
  let incident: Incident
  var surroundings = Surroundings.allCases
  /// The largest `Miss.extent` of each harm. A harm that is not listed is not accepted.
  let ceilings: [Miss.Harm: Duration]
  let reason: String

  /// A lockout lasts as long as the run, so only the kinds of clients and the surroundings limit it.
  private static let toTheEnd = Duration.seconds(60)

  // TCP repeats a request after about 0.2, 0.4, 0.8 and 1.7 s. A short ceiling for the busy client lies between two of these.
  static let all: [AcceptedMiss] = [
    AcceptedMiss(
      incident: .preemptiveReturn,
      ceilings: [.wait(.new): .milliseconds(150), .wait(.busy): .milliseconds(300)],
      reason: "A handover leaves a gap, where keepalived overlaps."
    ),
    AcceptedMiss(
      incident: .preemptiveReturn,
      surroundings: [.busy],
      ceilings: [.wait(.new): .seconds(1), .wait(.busy): .milliseconds(1_200)],
      reason: "Under load the gap grows, because both agents wait for a CPU."
    ),
    AcceptedMiss(
      incident: .serviceCrash,
      ceilings: [
        .wait(.new): .milliseconds(3_300), .wait(.idle): .milliseconds(4_400), .wait(.busy): .milliseconds(4_400),
      ],
      reason: "The default `fall` is 3, and keepalived's is 1. A lost SYN adds a second."
    ),
    AcceptedMiss(
      incident: .stall,
      ceilings: [.wait(.new): .milliseconds(200), .wait(.busy): .milliseconds(600)],
      reason: "The lease ends, and ride-through costs an open connection two retransmissions."
    ),
    AcceptedMiss(
      incident: .stall,
      surroundings: [.busy],
      ceilings: [.wait(.new): .seconds(1), .wait(.busy): .milliseconds(1_200)],
      reason: "Under load the two moves take longer, because both agents wait for a CPU."
    ),
    AcceptedMiss(
      incident: .blip,
      ceilings: [.twoMasters: .milliseconds(150)],
      reason: "Two masters answer until the old one learns of the takeover with the next heartbeat."
    ),
    AcceptedMiss(
      incident: .hang,
      surroundings: [.docker, .mixed],
      ceilings: [.lockedOut(.idle): toTheEnd, .lockedOut(.busy): toTheEnd],
      reason: "A client that reuses its port meets its earlier socket in the container when the VIP returns."
    ),
    AcceptedMiss(
      incident: .partition,
      ceilings: [
        .brokenConnection(.idle): .milliseconds(200), .wait(.idle): .milliseconds(200), .wait(.busy): .seconds(4),
        .wait(.new): .seconds(2),
      ],
      reason: "The other side looks like a host without power, so the split brain lasts longer and resets clients."
    ),
    AcceptedMiss(
      incident: .partition,
      ceilings: [.lockedOut(.idle): toTheEnd],
      reason: "A client that reuses its port meets its earlier socket when the split brain ends."
    ),
    AcceptedMiss(
      incident: .partition,
      surroundings: [.docker, .mixed],
      ceilings: [.lockedOut(.busy): toTheEnd],
      reason: "A client that reuses its port meets its earlier socket in the container when the split brain ends."
    ),
  ]
}
