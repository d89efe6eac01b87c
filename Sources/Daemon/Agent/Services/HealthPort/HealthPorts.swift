// Health ports, by which a cloud's load balancer finds the master. A port listens while its group is held here, and the
// gate drops its answers when the lease ends (GuardedPorts.swift).

import Base
import Control
import ControlServer
import Glibc
import Journal
import Settings
import System

struct HealthPortError: Error, Hashable, CustomStringConvertible {
  let cause: SystemError

  var description: String {
    "\(cause)" + (cause.code == EADDRINUSE ? "; stop the program that uses it, or change `health-port`" : "")
  }
}

/// The health port sockets of a configuration. They are bound before it is applied, since binding can fail.
struct BoundHealthPorts: Sendable {
  private(set) var sockets: [WireID: HealthSocket] = [:]
  /// Nil until a health port has been configured.
  private(set) var responder: HealthResponder?

  init() {}

  /// - Parameter former: The sockets of the running configuration, which are reused.
  init(_ settings: ClusterSettings, after former: BoundHealthPorts = BoundHealthPorts()) throws(HealthPortError) {
    do throws(SystemError) {
      for group in settings.ownGroups {
        guard let port: UInt16 = group.delivery.healthPort else { continue }
        var socket: HealthSocket? = former.sockets.values.first { $0.port == port }
        if socket == nil { socket = try HealthSocket(port: port) }
        sockets[WireID(name: group.name)] = socket
      }
      responder = former.responder
      if !sockets.isEmpty { responder = try HealthResponder.shared() }
    } catch {
      throw HealthPortError(cause: error)
    }
  }
}

/// Opens and closes the ports as their groups come and go. Used on the heartbeat loop only.
final class HealthPorts: HostService {
  private let journal: JournalService
  private var bound = BoundHealthPorts()
  /// The sockets that should listen.
  private var open: [UInt16: HealthSocket] = [:]
  /// The error of each port on which `listen` failed.
  private var problems: [UInt16: SystemError] = [:]
  private var nextRepair = Instant(nanoseconds: .min)

  private static let repairInterval: Duration = .seconds(1)

  init(_ journal: JournalService) { self.journal = journal }

  /// Closes the ports that a new configuration removes. Call it before the gate stops guarding those ports.
  func configure(_ new: BoundHealthPorts) {
    bound = new
    let kept = Set<UInt16>(new.sockets.values.map(\.port))
    change(to: open.filter { kept.contains($0.key) })
  }

  /// Opens the ports of held groups and closes the others. Call it before carrying out the node's effects, so that a
  /// port closes before a successor hears of the release, and before a new lease opens the gate for another group.
  func follow(_ driver: NodeDriver) {
    guard !bound.sockets.isEmpty else { return }
    var held: [UInt16: HealthSocket] = [:]
    for (group, socket) in bound.sockets where driver.holds(group) { held[socket.port] = socket }
    let now: Instant = BootClock.now
    guard held.keys != open.keys || !held.isEmpty && now >= nextRepair else { return }
    nextRepair = now + Self.repairInterval
    change(to: held)
  }

  private func change(to wanted: [UInt16: HealthSocket]) {
    let (former, known): ([UInt16: HealthSocket], [UInt16: SystemError]) = (open, problems)
    for (port, socket) in former where wanted[port] == nil { socket.refuse() }
    (open, problems) = (wanted, wanted.compactMapValues { $0.listen() })
    for (port, problem) in problems where known[port] != problem { journal.warn("\(HealthPortError(cause: problem))") }
    guard former.keys != open.keys || known != problems else { return }
    bound.responder?.serve(open.values.filter { problems[$0.port] == nil })
  }

  func report(to snapshot: inout Snapshot) {
    snapshot.healthPorts = bound.sockets.mapValues { (socket: HealthSocket) in
      let problem: String? = problems[socket.port].map { "\(HealthPortError(cause: $0))" }
      return HealthPortReport(
        port: Int(socket.port),
        listening: open[socket.port] != nil && problem == nil,
        problem: problem
      )
    }
  }
}
