// The interface of probe clients, and the functions that create the client for each kind of probe.

import Health
import NIOCore
import System

/// Runs the attempts of one probe. Confined to one event loop.
package protocol ProbeClient: AnyObject {
  /// Starts an attempt, unless one is under way. Its result is reported within the timeout.
  func ask()
  /// Cancels any attempt and releases all resources. No result is reported afterwards.
  func stop()
  /// Releases resources held between attempts, such as an idle connection, because the process is short of them.
  func yield()
  /// Closes the persistent connection and holds none for a while, because it may have the service's last slot.
  func makeRoom()
  /// Sets the callback for signs that the service is turning an attempt away. They precede the attempt's result.
  func reportSigns(to take: @escaping (Fullness.Sign) -> Void)
  /// Whether its attempts have gone unanswered for longer than a restart of the prober process takes.
  var hasLostProber: Bool { get }
  /// Called after each step of an attempt, with a description such as "connected".
  var onStep: ((String) -> Void)? { get set }
}

extension ProbeClient {
  package var hasLostProber: Bool { false }
  package func yield() {}
  package func makeRoom() {}
  package func reportSigns(to take: @escaping (Fullness.Sign) -> Void) {}
}

/// Creates the client for a probe. `report` is called on the event loop.
///
/// - Parameters:
///   - prober: The link to the prober process, or nil to contact services from this process.
///   - renewal: The age from which an attempt replaces a persistent connection, or nil for never.
func makeClient(
  for specification: ProbeSpecification,
  watching: WatchClients,
  by prober: ProberLink?,
  renewal: Duration? = nil,
  on loop: any EventLoop,
  report: @escaping (ProbeResult) -> Void
) -> any ProbeClient {
  let timeout = TimeAmount(specification.timeout)
  func throughHelper(_ make: (@escaping (ProbeResult) -> Void) -> any ProbeClient) -> any ProbeClient {
    HelperLink.isThere ? HelperBoundClient(on: loop, report: report, makeClient: make) : make(report)
  }
  switch specification.kind {
  case .exec(let probe): return throughHelper { ExecProbeClient(probe, timeout: timeout, on: loop, report: $0) }
  case .watch(let watch):
    guard specification.kind.readsWatchedFile else { return watching(watch, timeout, loop, report) }
    return throughHelper { watching(watch, timeout, loop, $0) }
  default:
    if let prober { return RemoteProbeClient(specification, by: prober, renewal: renewal, report: report) }
    return makeClient(for: specification.kind, timeout: timeout, renewal: renewal, on: loop, report: report)
  }
}

/// Creates a client that contacts the service directly from this process.
func makeClient(
  for kind: ProbeSpecification.Kind,
  timeout: TimeAmount,
  renewal: Duration?,
  on loop: any EventLoop,
  report: @escaping (ProbeResult) -> Void
) -> any ProbeClient {
  func standing(_ connect: @escaping (any ProbeConnectionOwner) -> any ProbeConnection) -> StandingProbeClient {
    StandingProbeClient(
      timeout: timeout,
      renewal: renewal.map { TimeAmount($0) },
      on: loop,
      report: report,
      makeConnection: connect
    )
  }
  func stream(_ conversation: Conversation) -> StandingProbeClient {
    standing { StreamConnection(conversation, owner: $0) }
  }
  switch kind {
  case .tcp(let probe) where probe.exchange == nil && !probe.isHeld && Handshake.isImmediate(with: probe.target):
    let address = Result { try Connecting.socketAddress(probe.target) }
    return standing { Handshake(with: probe.target, at: address, owner: $0) }
  case .tcp(let probe): return stream(Conversation(probe))
  case .redis(let probe): return stream(Conversation(probe))
  case .postgres(let probe): return stream(Conversation(probe))
  case .mysql(let probe): return stream(Conversation(probe))
  case .dns(let probe):
    return DatagramProbeClient(probe.endpoint, timeout: timeout, on: loop, report: report) { DNSQuestion(probe) }
  case .udp(let probe):
    return DatagramProbeClient(probe.endpoint, timeout: timeout, on: loop, report: report) {
      UDPQuestion(exchange: probe.exchange)
    }
  case .http(let probe): return standing { HTTPConnection(probe, owner: $0) }
  case .grpc(let probe): return standing { GRPCConnection(probe, deadline: timeout, owner: $0) }
  case .exec, .watch: preconditionFailure("\(kind.word) speaks with no service")
  }
}

/// Creates the client of a probe that watches the host (a process, interface, gateway, file, disk or listener).
package typealias WatchClients =
  @Sendable (
    _ watch: Watch,
    _ timeout: TimeAmount,
    _ loop: any EventLoop,
    _ report: @escaping (ProbeResult) -> Void
  ) -> any ProbeClient
