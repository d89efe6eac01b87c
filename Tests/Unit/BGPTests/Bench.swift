// A session with a clock, and messages written by hand from the RFCs.

import BGP
import Base

/// Bytes from hexadecimal digits; all else is left out.
func hex(_ text: String) -> [UInt8] {
  let digits: [Int] = text.compactMap(\.hexDigitValue)
  return stride(from: 0, to: digits.count - 1, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
}

/// A message from its type and body.
func frame(_ text: String) -> [UInt8] {
  let length: Int = hex(text).count + 18
  return [UInt8](repeating: 0xff, count: 16) + [UInt8(length >> 8), UInt8(length & 0xff)] + hex(text)
}

func ip(_ text: String) -> IPAddress { IPAddress(text) ?? IPAddress(v4: 0) }

func route(_ text: String, _ preference: UInt32? = nil, _ communities: [BGPCommunity] = []) throws -> BGPRoute {
  BGPRoute(network: try IPNetwork(text), preference: preference, communities: communities)
}

/// What a router in AS 65000 with the ID 192.0.2.1 says.
enum Router {
  static let keepalive: [UInt8] = frame("04")
  /// Both families, route refresh, graceful restart, a host name and 4-byte AS numbers; a hold time of 90 s.
  static let open: [UInt8] = frame(
    "01 04 fde8 005a c0000201 23 0206 010400010001 0219 010400020001 0200 40020078 4905 02723100 00 41040000fde8"
  )
  static let openWithoutCapabilities: [UInt8] = frame("01 04 fde8 005a c0000201 00")
  static let openWithExtendedNextHop: [UInt8] = frame(
    "01 04 fde8 005a c0000201 1c 021a 010400010001 010400020001 0506000100010002 41040000fde8"
  )
}

struct Bench {
  var session: BGPSession
  var now = Instant(nanoseconds: 0)

  var status: BGPSessionStatus { session.status }
  var error: String { status.lastError?.description ?? "" }

  init(as own: UInt32 = 65001, routerID: String? = nil, _ change: (inout BGPPeer) -> Void = { _ in }) {
    var peer = BGPPeer(address: ip("192.0.2.1"), autonomousSystem: 65000)
    change(&peer)
    let settings = BGPSettings(autonomousSystem: own, routerID: routerID.map(ip))
    session = BGPSession(peer: peer, settings: settings, node: "alpha")
  }

  @discardableResult
  mutating func handle(_ input: BGPSession.Input) -> [BGPSession.Action] { session.handle(input, at: now) }

  /// The bytes that an input causes.
  @discardableResult
  mutating func sent(_ input: BGPSession.Input) -> [UInt8] {
    handle(input).flatMap { action -> [UInt8] in if case .send(let bytes) = action { bytes } else { [] } }
  }

  /// Lets time pass until the deadline.
  @discardableResult
  mutating func wait() -> (time: Duration, actions: [BGPSession.Action]) {
    let before: Instant = now
    now = session.deadline ?? now
    return (now - before, handle(.timer))
  }

  /// - Returns: The OPEN.
  @discardableResult
  mutating func connect(from local: String = "192.0.2.5", others: [String] = []) -> [UInt8] {
    if handle(.start).isEmpty, status.state == .idle { wait() }
    return sent(.connected(local: ip(local), others: others.map(ip)))
  }

  /// - Returns: The first UPDATEs.
  @discardableResult
  mutating func establish(_ open: [UInt8] = Router.open, from local: String = "192.0.2.5", others: [String] = [])
    -> [UInt8]
  {
    connect(from: local, others: others)
    handle(.received(open))
    return sent(.received(Router.keepalive))
  }
}
