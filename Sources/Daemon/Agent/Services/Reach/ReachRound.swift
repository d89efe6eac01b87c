// One round of a standby's questions. It blocks, so it runs on a thread of its own, and the socket exists only meanwhile.

import Base
import LinuxNetwork
import System

/// Questions by ARP or neighbour discovery that are sent together.
struct ReachRound: Sendable {
  struct Question: Hashable, Sendable {
    let target: IPAddress
    let source: PingFrame.Station
    let interface: Int32
  }

  struct Answers: Sendable {
    var sentAt: Instant
    var resolved: [IPAddress: PingFrame.Station] = [:]
    var echoed: Set<IPAddress> = []
  }

  let questions: [Question]
  /// Whether the addresses that answer are pinged afterwards.
  var pings: Bool = false

  private static let longestWait: Duration = .milliseconds(500)
  private static let pingAttempts: Int = 2

  /// Returns the single question for a VIP; nil if this host has no address of its own to ask from.
  static func question(for vip: IPAddress, on port: PingExchange.Port) -> Question? {
    port.source(for: vip).map { Question(target: vip, source: $0, interface: port.index) }
  }

  /// Returns the questions that compare a VIP with the master's own address. That address comes last, so that a rate
  /// limit on the way cannot pass for a filter.
  static func comparison(of vip: VirtualAddress, with control: IPAddress?, on port: PingExchange.Port) -> [Question] {
    guard let plain = question(for: vip.address, on: port) else { return [] }
    guard let control else { return [plain] }
    var third: Question = plain
    // With `arp_ignore=2`, Linux ignores a sender from another subnet, but answers 0.0.0.0.
    if vip.address.family == .v4, !vip.sharesSubnet(with: plain.source.address) {
      let source = PingFrame.Station(IPAddress(v4: 0), at: port.hardwareAddress)
      third = Question(target: vip.address, source: source, interface: port.index)
    }
    return [plain, plain, third, Question(target: control, source: plain.source, interface: port.index)]
  }

  /// Sends the questions, and passes on the answers as soon as all have come; nil if there is no socket.
  func run(send: ([UInt8], Int32) -> Void, completion: (Answers?) -> Void) {
    guard let socket = try? PingSocket() else { return completion(nil) }
    defer { socket.close() }
    for question in questions {
      send(PingFrame.resolution(of: question.target, from: question.source), question.interface)
    }
    var answers = Answers(sentAt: BootClock.now)
    let token: UInt64 = .random(in: .min ... .max)
    read(socket, into: &answers, token: token, for: Self.longestWait) { sofar in
      questions.allSatisfy { sofar.resolved[$0.target] != nil }
    }
    for _ in 0..<(pings ? Self.pingAttempts : 0) {
      for question in questions where !answers.echoed.contains(question.target) {
        guard let station = answers.resolved[question.target] else { continue }
        send(PingFrame.echo(to: station, from: question.source, token: token), question.interface)
      }
      read(socket, into: &answers, token: token, for: Self.longestWait / Self.pingAttempts) {
        $0.echoed.isSuperset(of: $0.resolved.keys)
      }
    }
    completion(answers)
  }

  private func read(
    _ socket: PingSocket,
    into answers: inout Answers,
    token: UInt64,
    for span: Duration,
    until isComplete: (Answers) -> Bool
  ) {
    let deadline: Instant = BootClock.now + span
    while !isComplete(answers) {
      // The last read follows the deadline, so that a stall of this host loses no answer.
      let left: Duration = deadline - BootClock.now
      socket.wait(atMost: left)
      for (reply, interface) in socket.read() {
        switch reply {
        case .resolved(let station):
          guard questions.contains(where: { $0.target == station.address && $0.interface == interface }) else {
            continue
          }
          answers.resolved[station.address] = station
        case .echoed(let station, let echoed):
          if echoed == token { answers.echoed.insert(station.address) }
        }
      }
      if left <= .zero { return }
    }
  }
}
