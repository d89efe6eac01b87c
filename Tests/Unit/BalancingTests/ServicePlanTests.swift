import Base
import Testing

@testable import Balancing

private let web = ServiceTraffic.port(80, of: IPAddress(v4: 0xc000_020a), over: .tcp)
private let mail = ServiceTraffic.port(25, of: IPAddress(v4: 0xc000_020a), over: .tcp)

private func server(_ number: Int, weight: UInt16 = 1, _ forwarding: RealServer.Forwarding = .nat) -> RealServer {
  RealServer(IPAddress(v4: 0x0a00_0000 + UInt32(number)), port: 80, forwarding: forwarding, weight: weight)
}

/// The changes between services that are as Baton makes them.
private func changes(_ old: [VirtualService], _ new: [VirtualService]) -> [ServiceChange] {
  ServicePlan.changes(from: old.map { InstalledService($0) }, to: new)
}

@Suite("What the kernel is told about services")
struct ServicePlanTests {
  @Test("A new service comes before its servers, and one that nobody wants goes at once")
  func comingAndGoing() {
    let service = VirtualService(web, scheduler: .rr, servers: [server(1), server(2)])
    #expect(changes([], [service]) == [.add(service), .addServer(server(1), web), .addServer(server(2), web)])
    #expect(changes([service], []) == [.remove(web)])
    #expect(changes([service], [service]) == [])
  }

  @Test("What stays is not touched, in whatever order the kernel lists it")
  func staying() {
    let old = VirtualService(web, scheduler: .wrr, servers: [server(1), server(2), server(3)])
    var new = old
    new.servers.reverse()
    #expect(changes([old], [new]) == [])
    let other = VirtualService(mail, scheduler: .lc)
    #expect(changes([old, other], [other, new]) == [])
  }

  @Test("Another weight, limit or forwarding is an edit, and new servers come before old ones go")
  func servers() {
    let old = VirtualService(web, scheduler: .wrr, servers: [server(1), server(2), server(3)])
    var limited = server(3, .dr)
    limited.mostConnections = 100
    let new = VirtualService(web, scheduler: .wrr, servers: [server(2, weight: 0), limited, server(4)])
    #expect(
      changes([old], [new]) == [
        .addServer(server(4), web), .editServer(server(2, weight: 0), web), .editServer(limited, web),
        .removeServer(server(1), web),
      ]
    )
  }

  @Test("Another way to spread connections touches no server")
  func spreading() {
    let old = VirtualService(web, scheduler: .wrr, servers: [server(1)])
    for change in [
      { $0.scheduler = .mh }, { $0.persistence = .seconds(60) },
    ] as [(inout VirtualService) -> Void] {
      var new = old
      change(&new)
      #expect(changes([old], [new]) == [.edit(new)])
    }
    // Without persistence, no client is compared with another.
    var prefix = old
    prefix.persistencePrefix = 24
    #expect(changes([old], [prefix]) == [])
    prefix.persistence = .seconds(60)
    var all = prefix
    all.persistencePrefix = 32
    #expect(changes([prefix], [all]) == [.edit(all)])
    var unsaid = all
    unsaid.persistencePrefix = nil
    #expect(changes([all], [unsaid]) == [])
  }

  @Test("What somebody else has set goes, even where the rest is as it should be")
  func foreign() {
    let service = VirtualService(web, scheduler: .sh, servers: [server(1)])
    let plan = ServicePlan.changes(from: [InstalledService(service, isForeign: true)], to: [service])
    #expect(plan == [.edit(service), .editServer(server(1), web)])
  }

  @Test("From any state to any other, no change is refused, and nothing differs at the end")
  func anything() throws {
    var random = SystemRandomNumberGenerator()
    var kernel = Table()
    for _ in 0..<500 {
      let wanted = Self.services(using: &random)
      let plan = ServicePlan.changes(from: kernel.services.values.map { InstalledService($0) }, to: wanted)
      for change in plan { try kernel.carryOut(change) }
      #expect(changes(Array(kernel.services.values), wanted) == [])
      #expect(Set(kernel.services.keys) == Set(wanted.map(\.traffic)))
      #expect(wanted.allSatisfy { Set(kernel.services[$0.traffic]?.servers ?? []) == Set($0.servers) })
    }
  }

  private static func services(using random: inout some RandomNumberGenerator) -> [VirtualService] {
    [web, mail, .mark(7, .v4), .mark(7, .v6)].shuffled(using: &random)
      .prefix(Int.random(in: 0...4, using: &random))
      .map { traffic in
        let servers = (1...5).shuffled(using: &random).prefix(Int.random(in: 0...5, using: &random))
        return VirtualService(
          traffic,
          scheduler: VirtualService.Scheduler.allCases.randomElement(using: &random) ?? .rr,
          persistence: Bool.random(using: &random) ? .seconds(300) : nil,
          servers: servers.map { server($0, weight: .random(in: 0...2, using: &random)) }
        )
      }
  }
}

/// The kernel's table, which refuses what makes no sense.
private struct Table {
  struct Refusal: Error { let change: ServiceChange }

  var services: [ServiceTraffic: VirtualService] = [:]

  mutating func carryOut(_ change: ServiceChange) throws {
    let traffic = change.traffic
    let position = services[traffic]?.servers.firstIndex { $0.address == change.server?.address }
    switch (change, services[traffic], position) {
    case (.add(var service), nil, nil):
      service.servers = []
      services[traffic] = service
    case (.edit(var service), let old?, nil):
      service.servers = old.servers
      services[traffic] = service
    case (.remove, _?, nil): services[traffic] = nil
    case (.addServer(let server, _), _?, nil): services[traffic]?.servers.insert(server, at: 0)
    case (.editServer(let server, _), _?, let position?): services[traffic]?.servers[position] = server
    case (.removeServer, _?, let position?): services[traffic]?.servers.remove(at: position)
    default: throw Refusal(change: change)
    }
  }
}
