// The numbers in heartbeats and what they mean, as Docs/Design/WireFormat.md and Reference/Metrics.md list them.

import Health
import Testing
import Wire

@testable import Agent
@testable import ControlServer
@testable import Election
@testable import Heartbeats

@Suite("Documents: wire format")
struct WireTableTests {
  @Test func verdicts() throws {
    let documented = try DocumentTable.named("verdicts").rows("Value", "Verdict")
    expectSame(documented, ProbeVerdict.allCases.map { ["\($0.rawValue)", "\($0)"] })
  }

  /// An option set cannot be asked for its members, so these are named here once more.
  @Test func `heartbeat flags`() throws {
    let flags: [(String, Heartbeat.Flags)] = [
      ("leaving", .leaving), ("maintenance", .maintenance), ("hearsReceiver", .hearsReceiver), ("obituary", .obituary),
      ("asks", .asks), ("withholds", .withholds), ("wasOffline", .wasOffline),
    ]
    let documented = try DocumentTable.named("flags").rows("Value", "Name").map { $0.map(plain) }
    expectSame(documented, flags.map { ["\($1.rawValue)", $0] })
  }

  @Test func `group states`() throws {
    let documented = try DocumentTable.named("groupstates").rows("Value", "State").map { $0.map(plain) }
    expectSame(documented, GroupState.allCases.map { ["\($0.rawValue)", "\($0)"] })
  }

  @Test func `handover phases`() throws {
    let documented = try DocumentTable.named("handover-phases").rows("Value", "Phase").map { $0.map(plain) }
    expectSame(documented, HandoverPhase.allCases.map { ["\($0.rawValue)", "\($0)"] })
  }

  @Test func `handover causes`() throws {
    let documented = try DocumentTable.named("handover-causes").rows("Value", "Cause")
    expectSame(documented, HandoverCause.allCases.map { ["\($0.rawValue)", "\($0)"] })
  }

  @Test func reasons() throws {
    let documented = try DocumentTable.named("reasons").rows("Code", "Summary")
    let coded = (UInt8.min...UInt8.max).compactMap { code in Reason.summary(code: code).map { ["\(code)", $0] } }
    expectSame(documented, coded)
    let labels = try DocumentTable.named("reason-labels").rows("Reason").flatMap { codes(in: $0[0]) }
    expectSame(labels, coded.map { $0[1] })
  }

  @Test func `refused datagrams`() throws {
    let documented = try DocumentTable.named("refusals").rows("Cause").map { $0.map(plain) }
    let counts = Node.Rejections().counts.keys
    expectSame(documented, (["dropped"] + HeartbeatCodec.Refusal.allCases.map { "\($0)" } + counts).map { [$0] })
    let labels = try DocumentTable.named("refusal-labels").rows("Cause").flatMap { codes(in: $0[0]) }
    expectSame(labels, documented.map { $0[0] })
  }
}
