// Carries out rounds of questions on bypassed links. It blocks, so it runs on the thread of `LinkService`.

import Base
import Election
import LinuxNetwork
import System

/// Asks hosts by ARP and neighbour discovery.
struct LinkAsker: Sendable {
  let socket: ResolutionSocket
  private let budget: ARPBudget
  private var layout = LinkLayout()
  private var inboxes: [String: LinkInbox] = [:]
  /// The configured names of the link that an interface index belongs to.
  private var names: [Int32: [String]] = [:]

  /// Later answers count for the next round.
  private static let longestWait: Duration = .milliseconds(20)

  init(_ socket: ResolutionSocket, _ budget: ARPBudget) {
    self.socket = socket
    self.budget = budget
  }

  mutating func configure(_ new: LinkLayout) throws(SystemError) {
    // An answer from before a change of carrier says nothing about the link afterwards.
    read(within: 0)
    for (name, port) in layout.bypassed where new.bypassed[name]?.link != port.link { inboxes[name] = nil }
    layout = new
    names = [:]
    var vips: [IPAddress] = []
    for (name, port) in new.bypassed {
      for index in port.indexes { names[index, default: []].append(name) }
      vips += new.plan.checked[name, default: []].map(\.address)
    }
    try socket.listen(for: vips + Array(new.ownAddresses), on: Array(names.keys))
  }

  /// - Parameter holdsVIPs: Whether the VIPs from which the questions are to be sent are still this host's.
  mutating func ask(_ all: [LinkQuestion], _ conflicts: ConflictWatch?, holdsVIPs: () -> Bool) -> [LinkAnswer] {
    let questions: [LinkQuestion] = all.filter { layout.bypassed[$0.interface] != nil }
    let neighbours: [NeighbourTable.Entry] = questions.contains(where: \.wantsSurvey) ? NeighbourTable.entries() : []
    // This makes room in the socket for the answers.
    read(within: 0)
    conflicts?.expectReplies(from: questions.flatMap { unicastTargets(of: $0) })
    var withheld: Set<String> = []
    for question in questions {
      if maySend(question, holdsVIPs: holdsVIPs()) { send(question) } else { withheld.insert(question.interface) }
    }
    let deadline: Instant = BootClock.now + Self.longestWait
    while inboxes.values.contains(where: { !$0.awaited.isEmpty }) {
      let left = Int32(clamping: (deadline - BootClock.now).nanoseconds / 1_000_000)
      read(within: max(left, 0))
      if left <= 0 { break }
    }
    return questions.map { finish($0, neighbours, isWithheld: withheld.contains($0.interface)) }
  }

  /// A late question from a VIP would draw the asked host away from the new master.
  private func maySend(_ question: LinkQuestion, holdsVIPs: Bool) -> Bool {
    guard holdsVIPs || question.senders.values.allSatisfy({ $0 == .unspecified }) else { return false }
    return question.hosts.allSatisfy { $0.family == .v6 } || budget.hasRoom(for: .question, at: BootClock.now)
  }

  private func unicastTargets(of question: LinkQuestion) -> [PingFrame.Station] {
    question.isRoutine ? question.hosts.compactMap { inboxes[question.interface]?.station(of: $0) } : []
  }

  private mutating func send(_ question: LinkQuestion) {
    guard let port = layout.bypassed[question.interface] else { return }
    let known: [PingFrame.Station] = unicastTargets(of: question)
    inboxes[question.interface, default: LinkInbox()].beginRound(asking: question.hosts)
    for host in question.hosts {
      guard let sender = port.sender(towards: host, as: question.senders[host]) else { continue }
      if host.family == .v4 { budget.note(.question, at: BootClock.now) }
      let destination: HardwareAddress? = known.first { $0.address == host }?.hardwareAddress
      let frame: [UInt8] = PingFrame.resolution(of: host, at: destination, from: sender)
      socket.send(frame, host.family, on: port.link.index)
    }
  }

  private mutating func read(within milliseconds: Int32) {
    for (message, index) in socket.read(within: milliseconds) {
      for name in names[index] ?? [] { inboxes[name, default: LinkInbox()].note(message, layout) }
    }
  }

  private mutating func finish(_ question: LinkQuestion, _ neighbours: [NeighbourTable.Entry], isWithheld: Bool)
    -> LinkAnswer
  {
    let name: String = question.interface
    var answer: LinkAnswer = inboxes[name, default: LinkInbox()].endRound(on: name)
    if isWithheld { answer.withheld = question.hosts }
    if question.wantsSurvey {
      answer.survey = layout.survey(of: name, neighbours: neighbours) { try? Route.find(to: $0, through: $1) }
    }
    if !question.isRoutine, let port = layout.bypassed[name] {
      answer.frames = FrameCounters.received(on: [port.link.name])
    }
    return answer
  }
}
