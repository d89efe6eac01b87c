import ArgumentParser
import Control
import Synchronization
import Testing

@testable import baton

@Suite("Commands about one group")
struct OneGroupTests {
  @Test func `a handover that waits never asks for the whole status`() throws {
    let directory = try SocketDirectory()
    let daemon = try FakeDaemon(path: directory.socketPath)
    let asked = Mutex<Set<Command>>([])
    daemon.serve(until: { $0 == .served(node: "beta") }) { command in
      asked.withLock { _ = $0.insert(command) }
      return switch command {
      case .handover: .handover(HandoverReport(group: "web", from: "beta", to: "alpha", term: 2, tookMicroseconds: 1))
      case .served: .served(3)
      default: .status(Samples.status)
      }
    }
    try Handover.parse(["web", "--wait", "--runtime-directory", directory.path]).run()
    let expected: Set<Command> = [
      .handover(group: "web", to: nil), .status(group: "web", watch: false), .checkVIPs(group: "web", pings: false),
      .served(node: "beta"),
    ]
    #expect(asked.withLock { $0 } == expected)
  }

  @Test func `the groups of a node are counted here if the daemon is too old`() throws {
    let directory = try SocketDirectory()
    let daemon = try FakeDaemon(path: directory.socketPath)
    daemon.serve(until: { $0.name == "status" }) { command in
      command.name == "status" ? .status(Samples.status) : .failure(ProtocolError.unknownCommand(command.name).failure)
    }
    #expect(try ControlClient(path: directory.socketPath).groupsServed(by: "alpha") == 1)
  }
}
