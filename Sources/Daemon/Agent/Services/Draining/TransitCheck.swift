// Whether forwarded packets would reach the old master. They keep their client's source address, which a switch with
// anti-spoofing drops although the nodes hear each other. The same probe, as a broadcast, finds the old master on this
// host's other networks. The default drain leaves those alone.

import Base
import LinuxNetwork
import System

/// The probes to the node that offers a group, on one link of that group.
struct TransitCheck: Sendable {
  /// The MAC addresses from which the node has answered, by the index of the interface here.
  typealias Answers = [Int32: Set<HardwareAddress>]

  struct Target: Hashable {
    let hardwareAddress: HardwareAddress
    let interface: Int32
    let families: [IPAddress.Family]
    let isDefault: Bool
  }

  let target: Target
  /// The error message to report if the node does not answer.
  let failure: String
  private let source: HardwareAddress
  /// One VIP of each address family, since an anti-spoofing filter may apply to only one family.
  private let vips: [IPAddress]

  /// The timeout of each attempt. The first probe may arrive before the old master listens.
  private static let waits: [Duration] = [3, 10, 20, 40, 80, 120, 200].map { .milliseconds($0) }
  /// The default drain makes fewer attempts, since on a network that cannot drain they delay each return after a hiccup.
  private var waits: ArraySlice<Duration> { Self.waits.dropLast(target.isDefault ? 2 : 0) }
  /// How long to wait for answers from other networks after the answer on the VIP's link.
  private static let grace: Duration = .milliseconds(3)

  init(
    node: String,
    at mac: HardwareAddress,
    on interface: String,
    _ port: PingExchange.Port,
    vips all: [IPAddress],
    isDefault: Bool
  ) {
    let families: [IPAddress.Family] = [.v4, .v6]
    let vips: [IPAddress] = families.compactMap { family in all.first { $0.family == family } }
    (self.vips, source) = (vips, port.hardwareAddress)
    target = Target(hardwareAddress: mac, interface: port.index, families: vips.map(\.family), isDefault: isDefault)
    failure = "packets with a client's source address do not reach \(node) on \(interface), as behind anti-spoofing"
  }

  /// Sends the probes and returns the answers. Returns nil if the node does not answer on the VIP's link.
  func run(_ kernel: Kernel, _ links: EthernetLinks) throws(SystemError) -> Answers? {
    let socket = try TransitSocket()
    // The handover does not wait for the socket to close, unless there is no thread for that.
    defer { _ = SideThread.start { withExtendedLifetime(socket) { _ = socket.read(within: Self.grace) } } }
    guard let answers = ask(alsoOn: [], socket, kernel, links) else { return nil }
    // Other networks are probed only once the node is known to listen, so that silence there means that it is absent.
    let others: [EthernetLinks.Interface] = links.interfaces.filter { $0.index != target.interface }
    return others.isEmpty || target.isDefault ? answers : ask(alsoOn: others, socket, kernel, links) ?? answers
  }

  private func ask(
    alsoOn others: [EthernetLinks.Interface],
    _ socket: TransitSocket,
    _ kernel: Kernel,
    _ links: EthernetLinks
  ) -> Answers? {
    let token = UInt32.random(in: .min ... .max)
    var questions: [TransitProbe] = []
    for other in others {
      questions += vips.prefix(1).map {
        TransitProbe(to: .broadcast, from: other.hardwareAddress, vip: $0, token: token, interface: other.index)
      }
    }
    questions += vips.map {
      TransitProbe(to: target.hardwareAddress, from: source, vip: $0, token: token, interface: target.interface)
    }
    var (answers, missing): (Answers, Set<IPAddress>) = ([:], Set(vips))
    func listen(until end: Instant) {
      for (probe, index) in socket.read(within: end - BootClock.now) where probe.isAnswer && probe.token == token {
        guard index == probe.interface || links.receiver(of: index)?.index == probe.interface else { continue }
        answers[probe.interface, default: []].insert(probe.source)
        if probe.interface == target.interface { missing.remove(probe.vip) }
      }
    }
    for wait in waits where !missing.isEmpty {
      for question in questions { _ = kernel.transmit(question.frame, on: question.interface) }
      let end: Instant = BootClock.now + wait
      repeat { listen(until: end) } while !missing.isEmpty && BootClock.now < end
    }
    guard missing.isEmpty else { return nil }
    let end: Instant = BootClock.now + Self.grace
    while !others.isEmpty, BootClock.now < end { listen(until: end) }
    return answers
  }
}
