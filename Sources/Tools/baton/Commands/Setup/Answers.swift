// What `baton init` knows before it asks: the options, and the host.

import Base
import ConfigFile

/// An answer that is missing or will not do.
struct AnswerError: Error, Equatable {
  let message: String
  let hint: String
}

/// What the options of `baton init` say.
struct GivenAnswers: Equatable {
  var name: String?
  var nodes: [String] = []
  var witness: String?
  var addresses: [String] = []
  var interface: String?
  var probes: [String] = []
}

/// What the host shows.
struct HostView {
  var name: String
  var network: LocalNetwork
  var services: [LocalService]
  var trial: (ServiceTrial) -> ServiceTrial.Reply = { _ in ServiceTrial.Reply(failure: "no answer") }
  var hasFile: (_ path: String) -> Bool = { _ in false }
  /// The ports that DNAT rules translate at some addresses.
  var translated: ([IPAddress]) -> [LocalService] = { _ in [] }
  /// Whether an address leads to this host itself, and through none of the interfaces that other nodes are on.
  var leadsHere: (IPAddress, _ shared: Set<String>) -> Bool = { _, _ in false }

  /// The name by which the configuration knows it.
  var nodeName: String { String(name.prefix { $0 != "." }) }

  /// The addresses that other hosts can reach.
  var addresses: [IPAddress] { network.addresses.filter { !$0.isLoopback && !$0.isLinkLocal }.sorted() }
}
