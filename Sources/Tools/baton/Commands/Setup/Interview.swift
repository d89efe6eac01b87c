// Gathers the answers for a first configuration from options, the host and the user, in this order. Detected values are
// offered as defaults, or used directly in a non-interactive run.

import ConfigText
import Base
import ConfigFile

/// Puts a first configuration together.
struct Interview {
  let given: GivenAnswers
  let host: HostView
  /// Prompts the user with a default; nil in a non-interactive run.
  let ask: Ask?

  typealias Ask = (_ question: String, _ proposal: String?) -> String?

  func configuration() throws(AnswerError) -> FirstConfiguration {
    let nodes = try nodes()
    try checkNames(of: nodes)
    let wanted = try addresses()
    let name: String = given.name ?? ask?("Name of the service, for the commands", "web") ?? "web"
    let vips: [VirtualAddress] = try place(wanted)
    let selection = ServiceSelection(host: host, vips: vips, nodes: nodes.map(\.address))
    var first = FirstConfiguration(
      name: name,
      nodes: nodes,
      virtualAddresses: vips,
      probes: try probes(with: selection)
    )
    if let witness = given.witness {
      first.witness = try read("--witness", witness) { text throws(UnreadableText) in try .init(text) }
    }
    return first
  }

  /// Parses an answer, and names it in the error if it is invalid.
  private func read<Value>(
    _ option: String,
    _ text: String,
    _ reader: (String) throws(UnreadableText) -> Value
  ) throws(AnswerError) -> Value {
    do throws(UnreadableText) {
      return try reader(text)
    } catch {
      throw AnswerError(message: "\(option) \(text): \(error.message)", hint: error.suggestion ?? "correct it")
    }
  }

  /// Prompts a few times at most, until the answer is valid. Returns nil if there is no answer.
  private func answer<Value>(
    _ question: String,
    _ proposal: String? = nil,
    _ reader: (String) throws(UnreadableText) -> Value
  ) -> Value? {
    var complaint = ""
    for _ in 0..<10 {
      guard let text = ask?(complaint + question, proposal), !text.isEmpty else { return nil }
      do throws(UnreadableText) { return try reader(text) } catch { complaint = "\(error)\n" }
    }
    return nil
  }

  // MARK: Hosts

  private func nodes() throws(AnswerError) -> [FirstConfiguration.Node] {
    var nodes: [FirstConfiguration.Node] = []
    for text in given.nodes {
      nodes.append(try read("--node", text) { text throws(UnreadableText) in try .init(text) })
    }
    if nodes.isEmpty { nodes = askForNodes() }
    guard nodes.count > 1 else {
      throw AnswerError(
        message: nodes.isEmpty ? "the hosts are missing" : "a cluster has two hosts or more, and there is only one",
        hint: "name each with its address: --node alpha=192.0.2.11 --node beta=192.0.2.12"
      )
    }
    return nodes
  }

  private func askForNodes() -> [FirstConfiguration.Node] {
    var nodes: [FirstConfiguration.Node] = []
    var name: String? = host.nodeName
    // A cluster has at most 16 nodes.
    while nodes.count < 16, let next = name {
      let isOwn = nodes.isEmpty
      let proposal = isOwn ? host.addresses.first.map { "\($0)" } : nil
      let node = answer("Address of \(isOwn ? "this host, " : "")\(next)", proposal) { text throws(UnreadableText) in
        try FirstConfiguration.Node(name: next, address: text)
      }
      guard let node else { break }
      nodes.append(node)
      name = answer(isOwn ? "Name of the other host" : "Name of another host (empty to finish)") {
        text throws(UnreadableText) in
        try FirstConfiguration.Node.checkedName(text)
      }
    }
    return nodes
  }

  /// A host finds itself in the file by its name.
  private func checkNames(of nodes: [FirstConfiguration.Node]) throws(AnswerError) {
    guard let own = nodes.first(where: { host.addresses.contains($0.address) }),
      ![host.name, host.nodeName].contains(own.name)
    else { return }
    throw AnswerError(
      message: "\(own.address) is this host's, which is called \(quoted(host.nodeName)), not \(quoted(own.name))",
      hint: "write --node \(host.nodeName)=\(own.address), or run `hostnamectl hostname \(own.name)` first"
    )
  }

  // MARK: Virtual addresses

  private func addresses() throws(AnswerError) -> [WantedAddress] {
    var addresses: [WantedAddress] = []
    for text in given.addresses {
      addresses.append(try read("--address", text) { text throws(UnreadableText) in try .init(text) })
    }
    if addresses.isEmpty {
      let address = answer("Virtual IP address (VIP)") { text throws(UnreadableText) in try WantedAddress(text)
      }
      addresses = address.map { [$0] } ?? []
    }
    guard !addresses.isEmpty else {
      throw AnswerError(message: "the virtual address is missing", hint: "name it: --address 192.0.2.10/24")
    }
    return addresses
  }

  /// Finds the interface and the network's size by the host's own address in the same network.
  private func place(_ wanted: [WantedAddress]) throws(AnswerError) -> [VirtualAddress] {
    var placed: [VirtualAddress] = []
    for address in wanted {
      let found = host.network.neighbour(of: address.address)
      var interface = address.interface ?? given.interface ?? found?.interface
      if interface == nil { interface = ask?("Interface for \(address.address)", nil) }
      guard let interface, !interface.isEmpty else {
        throw AnswerError(
          message: "this host has no address in the network of \(address.address), so its interface is unknown",
          hint: "name it: --interface eth0"
        )
      }
      guard let prefixLength = address.prefixLength ?? found?.own.prefixLength else {
        throw AnswerError(
          message: "the prefix length of \(address.address) is unknown",
          hint: "append it: --address \(address.address)/24"
        )
      }
      placed.append(VirtualAddress(address: address.address, prefixLength: prefixLength, interface: interface))
    }
    return placed
  }

  // MARK: The services

  private func probes(with selection: ServiceSelection) throws(AnswerError) -> [FirstConfiguration.Probe] {
    guard !given.probes.contains("none") || Set(given.probes).count == 1 else {
      throw AnswerError(message: "--probe none contradicts the other --probe", hint: "remove one of them")
    }
    guard given.probes.isEmpty else {
      var probes: [FirstConfiguration.Probe?] = []
      for text in given.probes { probes.append(try read("--probe", text, selection.probe(named:))) }
      return probes.compactMap(\.self)
    }
    let services: [LocalService] = selection.candidates
    let list = services.map { "\($0.name) on port \($0.port)" }.joined(separator: ", ")
    if ask != nil {
      let question = "Ports or URLs of the services to watch, or none" + (services.isEmpty ? "" : " (here: \(list))")
      return answer(question, services.first.map { "\($0.port)" } ?? "none", selection.probes(named:)) ?? []
    }
    let served: [LocalService] = selection.ofOneContainer(services)
    guard services.count <= 1 || !served.isEmpty else {
      let options: String = services.map { "--probe \($0.port)" }.uniqued().joined(separator: " ")
      throw AnswerError(
        message: "several services listen here; choose those to probe: \(list)",
        hint: "name each that the VIP serves: \(options), or --probe none"
      )
    }
    return (served.isEmpty ? services : served).map(selection.probe(of:))
  }
}
