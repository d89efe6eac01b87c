// A host has one lease for all its groups, so one echo answers for every VIP that resolves to its MAC address. That
// keeps the pings of any number of groups within a firewall's rate limit.
//
// A switch may go on answering ARP for a VIP that the host has released. So the VIPs take turns to be the target, and a
// VIP that stays silent while another answers needs an echo of its own from then on.

import Base
import Election
import Settings

/// The echo requests to one MAC address, and the pings that wait for them.
struct SharedEchoes {
  /// How a ping is answered.
  enum Outcome: Equatable {
    /// A recent echo reply from the same MAC address already answers the ping.
    case answered
    /// The caller must send echo requests to these addresses, in order. The list is empty if a request is outstanding.
    case send([IPAddress])
  }

  private struct Member {
    /// The latest ping of this VIP.
    var question: PingExchange.Question
    var isWaiting = false
    /// The send time of the latest answered echo request to this VIP.
    var echoedAt: Instant?
    /// Whether the host has answered for another VIP and not for this one.
    var isSilent = false
  }

  private var members: [IPAddress: Member] = [:]
  /// The send time of the latest answered echo request to any VIP at this MAC address.
  private var echoedAt: Instant?
  /// The VIP whose turn it is, from its first request until an echo arrives, and when the last request was sent.
  private var turn: (address: IPAddress, sentAt: Instant)?

  /// How long a VIP that is no longer pinged stays in the rotation of echo targets.
  private static let memory: Duration = .seconds(60)

  /// Registers a ping whose VIP has resolved to this MAC address, and returns which echo requests it needs.
  mutating func ask(_ question: PingExchange.Question, at now: Instant) -> Outcome {
    let address: IPAddress = question.address.address
    var member: Member = members[address] ?? Member(question: question)
    member.question = question
    member.isWaiting = member.isSilent || echoedAt.map { $0 < question.echoSince } ?? true
    members[address] = member
    guard member.isWaiting else { return .answered }
    guard !member.isSilent else { return .send([address]) }
    guard let (target, sentAt) = turn else {
      // While a takeover is being decided there is no time to try VIPs that may be gone.
      let isSettled: Bool = question.askedAt - question.echoSince >= Timing.echoAge
      let target: IPAddress = (isSettled ? longestUntested(besides: nil) : nil) ?? address
      turn = (target, now)
      return .send([target])
    }
    // Requests are repeated quickly while a takeover is being decided, and ten times a second later on.
    let patience: Duration = max(question.roundTrip * 5 / 4, (question.askedAt - question.echoSince) / 5)
    guard sentAt < max(question.echoSince, question.askedAt - patience) else { return .send([]) }
    turn = (target, now)
    // The target goes first, so that a rate limit cannot drop its request yet pass the request to the other VIP.
    let other: IPAddress? = address == target ? longestUntested(besides: target) : address
    return .send([target] + (other.map { [$0] } ?? []))
  }

  private func longestUntested(besides other: IPAddress?) -> IPAddress? {
    let never = Instant(nanoseconds: .min)
    return members.lazy.filter { $0.key != other && !$0.value.isSilent }
      .min { $0.value.echoedAt ?? never < $1.value.echoedAt ?? never }?.key
  }

  /// Records an echo reply from a VIP.
  ///
  /// - Returns: The waiting pings that this reply answers.
  mutating func hearEcho(of address: IPAddress, sentAt: Instant) -> [PingExchange.Question] {
    members[address]?.echoedAt = sentAt
    members[address]?.isSilent = false
    echoedAt = max(echoedAt ?? sentAt, sentAt)
    if let (target, lastSentAt) = turn, target == address || sentAt == lastSentAt {
      members[target]?.isSilent = target != address
      turn = nil
    }
    let answered: [PingExchange.Question] = members.values.compactMap {
      $0.isWaiting && !$0.isSilent && $0.question.echoSince <= sentAt ? $0.question : nil
    }
    for question in answered { members[question.address.address]?.isWaiting = false }
    return answered
  }

  /// Returns a copy without the VIPs that are no longer pinged, or nil if none is left.
  func swept(at now: Instant) -> SharedEchoes? {
    var rest: SharedEchoes = self
    rest.members = members.filter { now - $0.value.question.askedAt < Self.memory }
    if let turn, rest.members[turn.address] == nil { rest.turn = nil }
    return rest.members.isEmpty ? nil : rest
  }
}
