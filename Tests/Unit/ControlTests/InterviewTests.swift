// What `baton init` makes of options, of what the host shows, and of a person's answers.

import ConfigText
import Base
import ConfigFile
import Testing

@testable import baton

@Suite("The first configuration's answers")
struct InterviewTests {
  private let nginx = LocalService(program: "nginx", port: 80)
  private let postgres = LocalService(program: "postgres", port: 5432)

  private func host(name: String = "alpha", services: [LocalService] = []) throws -> HostView {
    func address(_ text: String, _ length: Int) throws -> LocalNetwork.Address {
      LocalNetwork.Address(try #require(IPAddress(text)), prefixLength: length)
    }
    let network = LocalNetwork([
      "lo": [try address("127.0.0.1", 8)], "ens3": [try address("192.0.2.11", 24)],
      "ens4": [try address("198.51.100.11", 25)],
    ])
    return HostView(
      name: name,
      network: network,
      services: services,
      trial: { _ in .saying("HTTP/1.1 200 OK\r\n\r\n") }
    )
  }

  private let pair = GivenAnswers(nodes: ["alpha=192.0.2.11", "beta=192.0.2.12"], addresses: ["192.0.2.10"])

  private func complaint(_ given: GivenAnswers, _ host: HostView) -> AnswerError? {
    do throws(AnswerError) {
      _ = try Interview(given: given, host: host, ask: nil).configuration()
      return nil
    } catch {
      return error
    }
  }

  @Test("Hosts and address are enough: interface, network and service are found")
  func found() throws {
    let first = try Interview(given: pair, host: try host(services: [nginx]), ask: nil).configuration()
    #expect(first.virtualAddresses.map(\.interface) == ["ens3"])
    #expect(first.virtualAddresses.map(\.prefixLength) == [24])
    #expect(first.probes.first?.summary == "nginx, http http://127.0.0.1:80/")
    var other = pair
    other.addresses = ["198.51.100.10/25"]
    other.probes = ["none"]
    let second = try Interview(given: other, host: try host(services: [nginx]), ask: nil).configuration()
    #expect(second.virtualAddresses.map(\.interface) == ["ens4"])
    #expect(second.probes.isEmpty)
  }

  @Test("Where nobody can be asked, what is missing is named with its option")
  func missing() throws {
    let host = try host(services: [nginx, postgres])
    #expect(complaint(GivenAnswers(), host)?.hint.contains("--node alpha=192.0.2.11") == true)
    #expect(complaint(GivenAnswers(nodes: ["alpha=192.0.2.11"]), host)?.message.contains("only one") == true)
    #expect(complaint(GivenAnswers(nodes: pair.nodes), host)?.hint == "name it: --address 192.0.2.10/24")
    #expect(complaint(pair, host)?.hint == "name each that the VIP serves: --probe 80 --probe 5432, or --probe none")
    var far = pair
    far.addresses = ["203.0.113.10"]
    #expect(complaint(far, host)?.hint == "name it: --interface eth0")
    far.interface = "ens3"
    #expect(complaint(far, host)?.hint == "append it: --address 203.0.113.10/24")
    far.addresses = ["web.example.org"]
    #expect(complaint(far, host)?.message.hasPrefix("--address web.example.org: expected an IP address") == true)
  }

  @Test func `each --probe is in the file, under a name of its own`() throws {
    let host = try host(services: [
      LocalService(program: "gitea", port: 22), LocalService(program: "gitea", port: 3000),
    ])
    var given = pair
    given.probes = ["22", "3000", "22", "http://127.0.0.1/a", "http://127.0.0.1/b"]
    let first = try Interview(given: given, host: host, ask: nil).configuration()
    let parsed = try NodeConfiguration.parse(text: first.text, fileName: "/x/baton.yaml", hostName: "alpha")
    #expect(parsed.warnings.isEmpty)
    #expect(first.probes.map(\.name) == ["gitea", "gitea-2", "http", "http-2"])
    #expect(first.probes.map(\.process) == ["gitea", nil, nil, nil])
    #expect(first.probes.allSatisfy { first.text.contains($0.target) })
    #expect(FirstProbeTrial(host: host).verdicts(on: first) == [.passes, .passes, .passes, .passes])
    given.probes = ["22", "none"]
    #expect(complaint(given, host)?.message.contains("contradicts") == true)
    let asked = Interview(given: pair, host: host) { $0.hasPrefix("Ports") ? "22 3000" : $1 }
    #expect(try asked.configuration().probes.map(\.target) == ["127.0.0.1:22", "127.0.0.1:3000"])
  }

  @Test("A host that is called otherwise than its node would not find itself")
  func otherName() throws {
    let error = complaint(pair, try host(name: "debian"))
    #expect(error?.message == "192.0.2.11 is this host's, which is called `debian`, not `alpha`")
    #expect(error?.hint == "write --node debian=192.0.2.11, or run `hostnamectl hostname alpha` first")
    #expect(complaint(pair, try host(name: "alpha.example.org")) == nil)
  }

  @Test("A person is asked for what no option says, and may take what is proposed")
  func asked() throws {
    var questions: [String] = []
    let answers = [
      "Name of the other host": "beta", "Address of beta": "192.0.2.12",
      "Virtual IP address (VIP)": "192.0.2.10",
    ]
    let interview = Interview(given: GivenAnswers(), host: try host(services: [nginx, postgres])) {
      question,
      proposal in
      questions.append(question)
      return answers[question] ?? proposal
    }
    let first = try interview.configuration()
    #expect(first.nodes.map(\.name) == ["alpha", "beta"])
    #expect(first.nodes.map { "\($0.address)" } == ["192.0.2.11", "192.0.2.12"])
    #expect(
      first.virtualAddresses.map { "\($0.address)/\($0.prefixLength) on \($0.interface)" } == ["192.0.2.10/24 on ens3"]
    )
    #expect(first.probes.first?.summary == "nginx, http http://127.0.0.1:80/")
    #expect(questions.count == 7)
  }
}
