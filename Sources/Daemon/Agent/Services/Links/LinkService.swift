// Tells the node which links its heartbeats can bypass, and checks those links for it. The checks have their own
// thread, so that neither a wait nor a large neighbour table delays a takeover. On a single network there is no socket.

import Base
import Election
import Journal
import LinuxNetwork
import NIOCore
import NIOPosix
import Settings
import Synchronization
import System

/// The host's side of link checks. Used on the heartbeat loop only.
final class LinkService {
  private final class Worker: Sendable {
    /// Only the service's thread takes this lock.
    let asker: Mutex<LinkAsker>
    /// How often VIPs have begun to leave this host.
    let departures = Atomic<Int>(0)

    init(_ socket: ResolutionSocket, _ budget: ARPBudget) { asker = Mutex(LinkAsker(socket, budget)) }
  }

  private let kernel: Kernel
  private let journal: JournalService
  private let thread: NIOThreadPool = .started()
  private var worker: Worker?
  private var plan = LinkPlan()
  private var layout = LinkLayout()
  private var reported: Set<String> = []
  /// Whether the sockets have failed. A reload tries again.
  private var hasFailed = false

  init(_ kernel: Kernel, _ journal: JournalService) { (self.kernel, self.journal) = (kernel, journal) }

  func configure(_ settings: ClusterSettings) {
    plan = LinkPlan(settings)
    hasFailed = false
  }

  func review(_ view: HostView, for driver: NodeDriver) {
    let former: LinkLayout = layout
    layout.update(plan, links: view.links, addresses: view.foreignAddresses)
    guard !hasFailed, !layout.bypassed.isEmpty else { return stop(for: driver) }
    guard worker == nil || layout != former else { return }
    do throws(SystemError) {
      if worker == nil { worker = Worker(try ResolutionSocket(), kernel.arp) }
    } catch {
      return fail(error, for: driver)
    }
    let bound = NIOLoopBound((service: self, driver: driver), eventLoop: driver.eventLoop)
    thread.submit { [worker, layout] _ in
      worker?.asker.withLock { asker in
        do throws(SystemError) {
          try asker.configure(layout)
        } catch {
          bound.execute { $0.service.fail(error, for: $0.driver) }
        }
      }
    }
    report(Set(layout.bypassed.keys), to: driver)
  }

  func ask(_ questions: [LinkQuestion], _ conflicts: ConflictWatch?, for driver: NodeDriver) {
    let bound: NIOLoopBound<NodeDriver> = driver.bound
    guard let worker else { return bound.execute { $0.handle(.linksAnswered([])) } }
    let departures: Int = worker.departures.load(ordering: .sequentiallyConsistent)
    thread.submit { [kernel] _ in
      let answers: [LinkAnswer] = worker.asker.withLock { asker in
        asker.ask(questions, conflicts) {
          kernel.isTimely && worker.departures.load(ordering: .sequentiallyConsistent) == departures
        }
      }
      bound.execute { $0.handle(.linksAnswered(answers)) }
    }
  }

  /// Cancels the questions from VIPs that have not been sent yet, since a VIP is about to leave this host.
  func noteDeparture() {
    guard let worker else { return }
    worker.departures.wrappingAdd(1, ordering: .sequentiallyConsistent)
  }

  private func fail(_ error: SystemError, for driver: NodeDriver) {
    if !hasFailed { journal.warn("\(error): silent links will not be detected; reload to try again") }
    hasFailed = true
    stop(for: driver)
  }

  private func stop(for driver: NodeDriver) {
    if let worker { thread.submit { _ in worker.asker.withLock { $0.socket.close() } } }
    worker = nil
    report([], to: driver)
  }

  private func report(_ names: Set<String>, to driver: NodeDriver) {
    guard names != reported else { return }
    reported = names
    driver.handle(.bypassedLinks(names))
  }
}
