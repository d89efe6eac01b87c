// What anybody on the link can send, and what the kernel tells of the host's network.

import Agent
import Base
import LinuxNetwork

enum Packets {
  /// Gives the same bytes to the readers of ARP, of neighbour advertisements and of IPv4 headers. Promises that a claim
  /// reads the same when Baton announces it, that both readers of ARP name the same sender, and that a packet is whole.
  static func feed(link bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    let arp = ConflictListener.arpBinding(bytes[...])
    if let arp {
      let frame = ARPFrame.gratuitous(.reply, for: arp.address, at: arp.hardwareAddress) ?? []
      try promise(arp, readsBackAs: ConflictListener.arpBinding(frame.dropFirst(ethernetHeader)))
    }
    if let answerer = ARPFrame.answerer(bytes[...]) { try promise(answerer, readsBackAs: arp?.address) }
    let discovery = ConflictListener.discoveryBinding(bytes[...])
    if let claim = discovery {
      let frame = NeighborAdvertisementFrame.unsolicited(for: claim.address, at: claim.hardwareAddress, isRouter: false)
      let message = (frame ?? []).dropFirst(ethernetHeader + ipv6Header)
      try promise(claim, readsBackAs: ConflictListener.discoveryBinding(message))
    }
    let isReply: Bool = try feed(frame: bytes)
    if let probe = TransitProbe(frame: bytes) { try promise(probe, readsBackAs: TransitProbe(frame: probe.frame)) }
    let packet = IPv4Packet(bytes)
    if let packet {
      let header = bytes.count - packet.payload.count
      try promise((20...60).contains(header) && bytes[header...] == packet.payload[...], "a header of \(header) bytes")
    }
    // The version is left to the kernel.
    return isReply || arp != nil || discovery != nil || packet != nil && bytes[0] >> 4 == 4
  }

  /// Promises that a reply to a ping reads the same wherever it lies in a buffer, and that the request for it is no reply.
  private static func feed(frame bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    let reply: PingFrame.Reply? = PingFrame.reply(in: bytes[...])
    let buffer: [UInt8] = [0xff] + bytes
    try promise(reply == PingFrame.reply(in: buffer.dropFirst()), "a reply depends on its place in the buffer")
    let request: [UInt8]
    switch reply {
    case nil: return false
    case .resolved(let station)?: request = PingFrame.resolution(of: station.address, from: station)
    case .echoed(let station, let token)?: request = PingFrame.echo(to: station, from: station, token: token)
    }
    try promise(PingFrame.reply(in: request[...]) == nil, "a request reads as a reply")
    return true
  }

  private static let ethernetHeader = 14
  private static let ipv6Header = 40

  /// Promises that there are fewer events than bytes, that an interface has a name and an address a prefix that fits, and
  /// that where the bytes lie in a buffer makes no difference.
  static func feed(netlink bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    var (decoder, other) = (NetworkEventDecoder(links: []), NetworkEventDecoder(links: []))
    let events = decoder.events(in: bytes[...])
    let buffer: [UInt8] = [0xff] + bytes + [0xff]
    try promise(events, readsBackAs: other.events(in: buffer.dropFirst().dropLast()))
    try promise(events.count <= bytes.count, "\(events.count) events in \(bytes.count) bytes")
    for event in events {
      switch event {
      case .addressAdded(let found), .addressRemoved(let found):
        try promise((0...found.address.width).contains(found.prefixLength), "\(found) has no such prefix")
      case .link(let link): try promise(!link.name.isEmpty && link.mtu >= 0, "\(link) is no interface")
      case .linkRemoved, .routingRemoved, .overflow: break
      }
    }
    return !events.isEmpty
  }
}
