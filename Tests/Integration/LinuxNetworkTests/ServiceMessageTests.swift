import Balancing
import Base
import Testing

@testable import LinuxNetwork

@Suite("What IPVS says of itself")
struct ServiceMessageTests {
  private func read<Element>(_ datagram: [UInt8], _ make: (NetlinkMessage) -> Element?) -> [Element] {
    NetlinkMessage.all(in: datagram[...]).compactMap(make)
  }

  @Test("Services with their settings, and which of them somebody else has made")
  func services() throws {
    let messages = read(RecordedMessages.services) { ServiceMessage($0) }
    let web = VirtualService(
      .port(80, of: IPAddress(v4: 0xc000_020a), over: .tcp),
      scheduler: .wrr,
      persistence: .seconds(300),
      persistencePrefix: 24
    )
    let marked = VirtualService(.mark(7, .v6), scheduler: .rr)
    #expect(messages.map(\.installed) == [InstalledService(web), InstalledService(marked, isForeign: true)])
    let total = try #require(messages.first?.total)
    #expect((total.connections, total.packetsIn, total.bytesIn) == (1, 1, 60))
  }

  @Test("Servers with their settings and connections")
  func servers() {
    let messages = read(RecordedMessages.servers) { ServerMessage($0, of: .v4) }
    let drained = RealServer(IPAddress(v4: 0x0a00_0002), port: 80, forwarding: .dr, weight: 0)
    let busy = RealServer(
      IPAddress(v4: 0x0a00_0001),
      port: 8080,
      forwarding: .nat,
      weight: 3,
      mostConnections: 100,
      resumeBelow: 50
    )
    #expect(messages.map(\.server) == [drained, busy])
    #expect(messages.map(\.counters.active) == [0, 1])
    #expect(messages.map(\.counters.total.connections) == [0, 1])
  }

  @Test("The sync daemon in both roles")
  func daemons() {
    let sync = ServiceSync(on: "d0", id: 7)
    #expect(
      read(RecordedMessages.daemons) { SyncDaemon($0) } == [SyncDaemon(.master, sync), SyncDaemon(.backup, sync)]
    )
  }

  @Test(
    "A message that is cut short makes no trouble",
    arguments: [
      RecordedMessages.services, RecordedMessages.servers, RecordedMessages.daemons,
    ]
  )
  func cutShort(_ datagram: [UInt8]) {
    let whole = NetlinkMessage.all(in: datagram[...])
    for message in whole {
      for length in 0..<message.payload.count {
        let part = NetlinkMessage(type: message.type, flags: 0, sequence: 0, payload: message.payload.prefix(length))
        _ = (ServiceMessage(part), ServerMessage(part, of: .v6), SyncDaemon(part))
      }
    }
    #expect(!whole.isEmpty)
  }
}
