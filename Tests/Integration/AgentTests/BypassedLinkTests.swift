// Which links are checked, who asks there, and which frames count as answers.

import Base
import Election
import Testing

@testable import Agent
@testable import LinuxNetwork

@Suite struct BypassedLinkTests {
  private let vip = IPAddress(v4: 0x0a00_0064)
  private let lan = IPAddress(v4: 0x0a00_0001)
  private let sync = IPAddress(v4: 0x0a01_0001)
  private let client = IPAddress(v4: 0x0a00_0009)

  private func mac(_ number: UInt8) -> HardwareAddress { HardwareAddress(virtualRouter: number, .v4) }

  /// A host with eth1 and eth2, whose VIP is configured on an alternative name of eth1.
  private func layout(_ places: [IPAddress: Int32], after former: LinkLayout = LinkLayout(), isPort: Bool = false)
    -> LinkLayout
  {
    var links: [Int32: Link] = [:]
    for index: Int32 in [1, 2] {
      var link = Link(
        index: index,
        name: "eth\(index)",
        hardwareAddress: mac(UInt8(index)),
        isAdministrativelyUp: true,
        hasCarrier: false,
        isUp: false,
        mtu: 1500
      )
      link.isEthernet = true
      links[index] = link
    }
    links[1]?.otherNames = ["lan"]
    links[1]?.isPort = isPort
    var plan = LinkPlan()
    plan.checked = ["lan": [VirtualAddress(address: vip, prefixLength: 24, interface: "lan")]]
    plan.vips = [vip]
    plan.nodeAddresses = [lan, sync, IPAddress(v6: 1)]
    let addresses = places.map {
      InstalledAddress(
        address: $0.key,
        prefixLength: 24,
        interface: "eth\($0.value)",
        interfaceIndex: $0.value,
        flags: [],
        protocolTag: 0,
        lifetime: nil
      )
    }
    var result = former
    result.update(plan, links: links, addresses: addresses)
    return result
  }

  @Test func onlyANodeAddressElsewhereBypassesALink() {
    #expect(layout([lan: 1, sync: 1, client: 2, IPAddress(v6: 1): 2]).bypassed.isEmpty)
    #expect(layout([sync: 2], isPort: true).bypassed.isEmpty)
    #expect(Array(layout([lan: 1, sync: 2]).bypassed.keys) == ["lan"])
  }

  @Test func aVanishedAddressCountsWhereItWasLastSeen() {
    #expect(layout([:], after: layout([sync: 2])).bypassed.count == 1)
    #expect(layout([:], after: layout([lan: 1])).bypassed.isEmpty)
    #expect(layout([sync: 1], after: layout([sync: 2])).bypassed.isEmpty)
  }

  @Test func aVIPOrTheUnspecifiedAddressIsTheSenderOnlyOnRequest() throws {
    let bare = try #require(layout([vip: 1, sync: 2]).bypassed["lan"])
    #expect(bare.sender(towards: client) == nil)
    #expect(bare.sender(towards: vip, as: .unspecified)?.address == IPAddress(v4: 0))
    #expect(bare.sender(towards: client, as: .vip(vip, virtualMAC: nil)) == PingFrame.Station(vip, at: mac(1)))
    #expect(bare.sender(towards: client, as: .vip(vip, virtualMAC: mac(7))) == PingFrame.Station(vip, at: mac(7)))
    #expect(bare.sender(towards: IPAddress(v6: 9))?.address.description == "fe80::200:5eff:fe00:101")
    let numbered = try #require(layout([IPAddress(v4: 0x0900_0001): 1, lan: 1, sync: 2]).bypassed["lan"])
    #expect(numbered.sender(towards: client)?.address == lan)
  }

  @Test func otherHostsQuestionsForThisHostAreNoted() {
    let host = layout([lan: 1, sync: 2])
    var inbox = LinkInbox()
    inbox.note(.request(from: PingFrame.Station(sync, at: mac(2)), target: lan), host)
    let own = inbox.endRound(on: "lan")
    for target in [vip, lan, client] {
      inbox.note(.request(from: PingFrame.Station(IPAddress(v4: 0), at: mac(9)), target: target), host)
    }
    let foreign = inbox.endRound(on: "lan")
    #expect(own.questioned.isEmpty)
    #expect(foreign.questioned == [vip, lan])
  }

  @Test func aSurveyListsOtherHostsOfTheLink() {
    var entries = [vip, lan, IPAddress(v6: 9), client].map { NeighbourTable.Entry(address: $0, interface: 1, age: 0) }
    entries.append(NeighbourTable.Entry(address: IPAddress(v4: 7), interface: 2, age: 0))
    let survey = layout([lan: 1, sync: 2]).survey(of: "lan", neighbours: entries) { _, _ in nil }
    #expect(survey.own == [lan])
    #expect(survey.hardwareAddresses == [mac(1)])
    #expect(survey.neighbours == [client])
  }

  @Test func aLateAnswerCountsOnceDespiteAFlood() {
    let host = layout([sync: 2])
    var inbox = LinkInbox()
    inbox.beginRound(asking: [client])
    _ = inbox.endRound(on: "lan")
    for number: UInt32 in 1...100 { inbox.note(.reply(PingFrame.Station(IPAddress(v4: number), at: mac(8))), host) }
    inbox.note(.reply(PingFrame.Station(client, at: mac(9))), host)
    let second = inbox.endRound(on: "lan")
    let third = inbox.endRound(on: "lan")
    #expect(second.answered.last == client)
    #expect(second.answered.count == LinkInbox.capacity + 1)
    #expect(third.answered.isEmpty)
    #expect(inbox.station(of: client)?.hardwareAddress == mac(9))
  }

  @Test func ownFramesProbesAndAnnouncementsAreIgnored() {
    let host = layout([sync: 2])
    var inbox = LinkInbox()
    inbox.note(.reply(PingFrame.Station(sync, at: mac(2))), host)
    for sender in [IPAddress(v4: 0), vip, client] {
      inbox.note(.request(from: PingFrame.Station(sender, at: mac(9)), target: vip), host)
    }
    let answer = inbox.endRound(on: "lan")
    #expect(answer.answered.isEmpty)
    #expect(answer.seekers == [client])
  }

  @Test func aUnicastQuestionIsReadBack() {
    for (source, target) in [(lan, vip), (IPAddress(v6: 8), IPAddress(v6: 9))] {
      let sender = PingFrame.Station(source, at: mac(1))
      let frame = PingFrame.resolution(of: target, at: mac(9), from: sender)
      #expect(Array(frame.prefix(6)) == mac(9).bytes)
      #expect(ResolutionMessage(frame: frame) == ResolutionMessage.request(from: sender, target: target))
      #expect(ResolutionMessage(frame: Array(frame.dropLast(9))) == nil)
    }
  }

  @Test func onlyASolicitedAdvertisementIsAnAnswer() {
    let sender = PingFrame.Station(IPAddress(v6: 9), at: mac(9))
    var frame = Array(PingFrame.resolution(of: sender.address, from: sender).prefix(78))
    frame[54] = 136
    #expect(ResolutionMessage(frame: frame) == nil)
    frame[58] = 0x40
    #expect(ResolutionMessage(frame: frame) == ResolutionMessage.reply(sender))
  }
}
