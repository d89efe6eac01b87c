// Tells the neighbours on each interface where the virtual addresses are now. Until they believe it, they go on
// sending to the host that had them before.
//
// One call is one round: it sends and returns, never sleeps and never waits for a full queue. When to repeat is the
// state machine's business.

import Base
import CLinux
import Glibc
import System

/// Sends gratuitous ARP and unsolicited neighbour advertisements. May be used from any thread.
package final class Announcer: Sendable {
  private let socket: OwnedDescriptor

  /// Opens a packet socket in the network namespace of the calling thread; needs CAP_NET_RAW.
  package init() throws(SystemError) {
    do throws(Errno) {
      // Protocol 0: it only sends, and no packet is ever copied to it.
      socket = try OwnedDescriptor.socket(
        family: AF_PACKET,
        type: Int32(SOCK_RAW.rawValue),
        protocolNumber: 0
      )
    } catch {
      throw SystemError("open packet socket", cause: error)
    }
    setSendBuffer(socket.number, bytes: Self.sendBuffer)
  }

  /// Announces each address once: IPv4 by an ARP request and an ARP reply, IPv6 by a neighbour advertisement.
  ///
  /// An address on an interface without neighbours (loopback, dummies, tunnels: IFF_NOARP) is answered for on others.
  /// So it is announced on all that have an address of its family; where there is none, nothing is sent. The
  /// interfaces' indexes and MAC addresses are asked for anew in each call.
  ///
  /// - Parameters:
  ///   - chosen: The interfaces to announce on; where there are none, or none can be used, that of each address.
  ///   - isBrief: Whether one frame is enough for each address.
  /// - Returns: The addresses that could not be announced, each with its cause (ENETDOWN: the interface is down;
  ///   EAGAIN: its queue is full).
  package func announce(
    _ addresses: [VirtualAddress],
    on chosen: [String] = [],
    isBrief: Bool = false
  ) -> [AddressFailure] {
    var targets = AnnouncementTargets(announcer: self)
    return announce(addresses, on: chosen, as: isBrief ? [.request] : ARPFrame.Form.allCases, &targets)
  }

  /// The same as one of many calls in a row, for which the interfaces are looked at once.
  ///
  /// - Parameter forms: The frames for each IPv4 address.
  package func announce(
    _ addresses: [VirtualAddress],
    on chosen: [String],
    as forms: [ARPFrame.Form],
    _ targets: inout AnnouncementTargets
  ) -> [AddressFailure] {
    addresses.compactMap { address in
      do throws(Errno) {
        let (places, failure) = try targets.all(for: address, on: chosen)
        for target in places {
          for frame in target.frames(for: address.address, as: forms) { try send(frame, to: target) }
        }
        return failure.map { AddressFailure(operation: .announce, address: address, cause: $0) }
      } catch {
        return AddressFailure(operation: .announce, address: address, cause: error)
      }
    }
  }

  /// Asks whether another host has one of the addresses. `ConflictListener` receives the answers.
  ///
  /// - Parameters:
  ///   - chosen: The interfaces to ask on; where there are none, that of each address.
  ///   - targets: What is known of the interfaces from the calls before.
  package func ask(about addresses: [VirtualAddress], on chosen: [String], _ targets: inout AnnouncementTargets) {
    for address in addresses {
      for target in (try? targets.all(for: address, on: chosen).places) ?? [] {
        try? send(targets.question(about: address.address, on: target), to: target)
      }
    }
  }

  /// Announces those of the host's own addresses that an interface has, as the kernel would with `arp_notify`.
  ///
  /// - Returns: Those addresses.
  package func announce(own addresses: [IPAddress], on interface: String) -> [IPAddress] {
    let here = InstalledAddress.all { addresses.contains($0.address) }.filter { $0.interface == interface }
    _ = announce(here.map { VirtualAddress(address: $0.address, prefixLength: $0.address.width, interface: interface) })
    return here.map(\.address)
  }

  /// Room for a round of several thousand frames, in case the interface takes them more slowly than they come.
  private static let sendBuffer: Int32 = 4 << 20

  /// What a frame needs to know of its interface; nil for one without neighbours to tell.
  fileprivate func target(named name: String) -> Result<Target?, Errno> {
    let query = InterfaceQuery(socket: socket.number)
    do throws(Errno) {
      let index = try query.index(of: name)
      let kernelName = try query.name(of: index)
      let quiet = Int32(IFF_NOARP | IFF_LOOPBACK)
      guard try query.flags(of: kernelName) & quiet == 0 else { return .success(nil) }
      let hardware = try query.hardware(of: kernelName)
      guard hardware.type == ARPHRD_ETHER else {
        return .failure(Errno(code: EOPNOTSUPP, detail: "not an Ethernet interface"))
      }
      return .success(Target(index: index, name: kernelName, hardwareAddress: hardware.address))
    } catch {
      return .failure(error)
    }
  }

  /// The addresses on the interfaces that are set up, without the link-local ones.
  fileprivate func addressesOfLiveInterfaces() -> [InstalledAddress] {
    let query = InterfaceQuery(socket: socket.number)
    let all: [InstalledAddress] = InstalledAddress.all { !$0.address.isLinkLocal }
    let up: Set<String> = Set(all.map(\.interface)).filter { ((try? query.flags(of: $0)) ?? 0) & Int32(IFF_UP) != 0 }
    return all.filter { up.contains($0.interface) }
  }

  private func send(_ frame: [UInt8], to target: Target) throws(Errno) { try transmit(frame, on: target.index) }

  /// Sends an Ethernet frame on the interface with this index.
  package func transmit(_ frame: [UInt8], on index: Int32) throws(Errno) {
    var address = sockaddr_ll()
    address.sll_family = UInt16(AF_PACKET)
    address.sll_protocol = (UInt16(frame[12]) << 8 | UInt16(frame[13])).bigEndian
    address.sll_ifindex = index
    address.sll_halen = 6
    let sent = withUnsafeBytes(of: &address) {
      sendto(
        socket.number,
        frame,
        frame.count,
        Int32(MSG_DONTWAIT),
        $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
        socklen_t($0.count)
      )
    }
    guard sent == frame.count else { throw .current }
  }

  /// Whether the host is an IPv6 router on this interface; no where the kernel does not say.
  fileprivate static func forwardsIPv6(interface name: String) -> Bool {
    let number = open("/proc/sys/net/ipv6/conf/\(name)/forwarding", O_RDONLY | O_CLOEXEC)
    guard number >= 0 else { return false }
    let file = OwnedDescriptor(owning: number)
    var byte: UInt8 = 0
    return read(file.number, &byte, 1) == 1 && byte != UInt8(ascii: "0")
  }
}

/// Where the addresses of one round are announced; each interface is looked at once.
package struct AnnouncementTargets {
  private let announcer: Announcer
  private var known: [String: Result<Target?, Errno>] = [:]
  private var others: [InstalledAddress]?
  private let table: AddressTable?
  /// The link-local address that each interface asks from, by its index.
  private var sources: [Int32: IPAddress?] = [:]

  /// - Parameter table: The VIPs of this host, from which no question is sent.
  package init(announcer: Announcer, table: AddressTable? = nil) { (self.announcer, self.table) = (announcer, table) }

  /// The frame that asks who has an address. A host that has it would not send its answer to that very address.
  /// Without a link-local source in IPv6, its answer goes to all neighbours, and draws them to that host.
  fileprivate mutating func question(about address: IPAddress, on target: Target) -> [UInt8] {
    let source: IPAddress? = address.family == .v6 ? source(on: target.index) : nil
    return AddressProbeFrame.frame(for: address, at: target.hardwareAddress, from: source == address ? nil : source)
  }

  private mutating func source(on index: Int32) -> IPAddress? {
    if let known = sources[index] { return known }
    let allNodes = IPAddress(v6: 0xff02 << 112 | 1)
    let chosen: IPAddress? = (try? Route.find(to: allNodes, through: index))?.source
    let own: IPAddress? = chosen.flatMap { $0.isLinkLocal && table?.holds($0) != true ? $0 : nil }
    sources[index] = .some(own)
    return own
  }

  /// Where an address is announced, and which of the chosen places cannot be used.
  fileprivate mutating func all(for address: VirtualAddress, on chosen: [String]) throws(Errno) -> (
    places: [Target], failure: Errno?
  ) {
    var (places, failure) = ([Target](), Errno?.none)
    for name in chosen {
      do throws(Errno) {
        if let target = try target(named: name) { places.append(target) }
      } catch {
        failure = Errno(code: error.code, detail: "interface \(name) of `announce`")
      }
    }
    if chosen.isEmpty || places.isEmpty && failure != nil { places = try usual(for: address) }
    return (places, failure)
  }

  private mutating func usual(for address: VirtualAddress) throws(Errno) -> [Target] {
    if let own = try target(named: address.interface) { return [own] }
    let others = others ?? announcer.addressesOfLiveInterfaces()
    self.others = others
    let names = Set(others.filter { $0.address.family == address.address.family }.map(\.interface))
    // Skip an unusable interface, so that the others still work.
    return names.sorted().compactMap { name in try? target(named: name) }
  }

  private mutating func target(named name: String) throws(Errno) -> Target? {
    let target = known[name] ?? announcer.target(named: name)
    known[name] = target
    return try target.get()
  }
}

/// Where frames go and what they say of it.
private final class Target {
  let index: Int32
  let hardwareAddress: HardwareAddress
  private let name: String
  /// Lazy, since reading /proc would delay an IPv4 announcement for nothing.
  private lazy var isRouter: Bool = Announcer.forwardsIPv6(interface: name)

  init(index: Int32, name: String, hardwareAddress: HardwareAddress) {
    (self.index, self.name, self.hardwareAddress) = (index, name, hardwareAddress)
  }

  /// The frames that announce an address.
  func frames(for address: IPAddress, as forms: [ARPFrame.Form]) -> [[UInt8]] {
    switch address.family {
    case .v4: forms.compactMap { ARPFrame.gratuitous($0, for: address, at: hardwareAddress) }
    case .v6:
      [NeighborAdvertisementFrame.unsolicited(for: address, at: hardwareAddress, isRouter: isRouter)].compactMap { $0 }
    }
  }
}
