// The file that `baton init` writes. Operators go on to edit it, so its comments explain each part.

import ConfigFile
import Base
import Settings

/// A small configuration built from a few answers.
package struct FirstConfiguration: Hashable, Sendable {
  /// The name of the cluster and its group.
  package var name: String
  package var nodes: [Node]
  /// A host that only votes; nil for none.
  package var witness: Node?
  package var virtualAddresses: [VirtualAddress]
  /// One for each service that is probed.
  package let probes: [Probe]

  package init(name: String, nodes: [Node], virtualAddresses: [VirtualAddress], probes: [Probe]) {
    self.name = name
    self.nodes = nodes
    self.virtualAddresses = virtualAddresses
    self.probes = Self.distinct(probes)
  }

  /// Two ports of one program would otherwise get the same name, and watch its process twice.
  private static func distinct(_ wanted: [Probe]) -> [Probe] {
    var probes: [Probe] = []
    for var probe in wanted.uniqued() {
      if probes.contains(where: { $0.process == probe.process }) { probe.process = nil }
      let name: String = probe.name
      for number in 2...(probes.count + 2) where probes.contains(where: { $0.name == probe.name }) {
        probe.name = "\(name)-\(number)"
      }
      probes.append(probe)
    }
    return probes
  }

  private var followsPrimary: Bool { probes.contains(where: \.followsPrimary) }

  /// The nodes and the witness.
  package var hosts: [Node] { nodes + [witness].compactMap(\.self) }

  package struct Node: Hashable, Sendable {
    package let name: String
    package let address: IPAddress

    package init(name: String, address: String) throws(UnreadableText) {
      self.name = try Self.checkedName(name)
      self.address = try AddressText.nodeAddress(address)
    }

    /// Returns the name if it is valid for a node.
    package static func checkedName(_ name: String) throws(UnreadableText) -> String {
      try Name.check(name, "node")
      return name
    }

    /// Reads `alpha=192.0.2.11`.
    package init(_ text: String) throws(UnreadableText) {
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2 else {
        throw UnreadableText("expected a name and an address, found \(quoted(text))", "write `alpha=192.0.2.11`")
      }
      try self.init(name: String(parts[0]), address: String(parts[1]))
    }
  }

  package struct Probe: Hashable, Sendable {
    package fileprivate(set) var name: String
    /// The key of the probe's kind, such as `tcp` or `http`.
    package let key: String
    package let target: String
    /// Further keys with their values, as the file has them.
    package let options: [String]
    /// The name of a process that is watched beside it; nil for none.
    package fileprivate(set) var process: String?
    /// Whether the service is a web server or proxy, which may serve on two hosts at once.
    package var isOfWebServer = false
    /// Lines for the operator: the steps that the probe needs before it can pass, and its limits.
    package var preparation: [String] = []
    /// The socket of the clients, which is watched beside a probe that asks another port.
    package var listener: String?
    /// A comment for the file, where the keys do not explain themselves.
    package var remark: String?

    /// Confirms a first failure in a fifth of a second instead of two seconds.
    package static let quickRetry = "fast-interval: 100ms"

    /// Finds a new primary within half a second, and tolerates three seconds without an answer, as the defaults do.
    package static let primary: [String] = ["role: primary", "interval: 500ms", "fall: 6"]

    package var followsPrimary: Bool { options.contains(Self.primary[0]) }

    /// - Parameter name: The service's program. If it is not a valid probe name, the process is not watched.
    package init(name: String, key: String, target: String, options: [String] = [], watchesProcess: Bool = false) {
      let isFit: Bool = (try? Name.check(name, "probe")) != nil
      self.name = isFit ? name : "service"
      self.key = key
      self.target = target
      self.options = options
      process = isFit && watchesProcess ? name : nil
    }

    /// Reads `80`, `127.0.0.1:80`, or `http://127.0.0.1/health`.
    package init(_ text: String) throws(UnreadableText) {
      if text.hasPrefix("http://") || text.hasPrefix("https://") {
        // A URL has an address for its host, and certificates rarely cover one.
        let tls: [String] = text.hasPrefix("https://") ? ["verify: false"] : []
        self.init(name: "http", key: "http", target: text, options: tls + [Self.quickRetry])
        isOfWebServer = true
      } else if text.utf8.allSatisfy({ (48...57).contains($0) }) {
        let port: UInt16 = try AddressText.port(text)
        self.init(name: "service", key: "tcp", target: "127.0.0.1:\(port)", options: [Self.quickRetry])
        isOfWebServer = [80, 443].contains(port)
      } else {
        let endpoint: Endpoint = try AddressText.endpoint(text)
        self.init(name: "service", key: "tcp", target: "\(endpoint)", options: [Self.quickRetry])
      }
    }

    /// The address and port in a target that is a URL or an endpoint.
    package var endpoint: Endpoint? { (try? HTTPTarget(target))?.endpoint ?? (try? AddressText.endpoint(target)) }

    /// The same HTTP request, sent to another address.
    package func redirected(to address: IPAddress) -> Probe {
      guard let url = try? HTTPTarget(target) else { return self }
      let target: String =
        "http\(url.speaksTLS ? "s" : "")://\(Endpoint(address: address, port: url.endpoint.port))\(url.path)"
      var probe = Probe(name: name, key: key, target: target, options: ["host: \"\(url.host)\""] + options)
      probe.isOfWebServer = isOfWebServer
      return probe
    }

    package var summary: String {
      let additions: [String?] = [
        listener.map { "listener \($0)" }, process == nil ? nil : "and its process",
        followsPrimary ? "as primary" : nil,
      ]
      return ([name, "\(key) \(target)"] + additions.compactMap(\.self)).joined(separator: ", ")
    }

    /// The entries of `probes`.
    package var lines: [String] {
      let keys: [String] = ["\(key): \"\(target)\""] + options
      let lines: [String?] = [
        remark.map { "# \($0)" },
        "\(name): { \(keys.joined(separator: ", ")) }",
        listener.map { "\(name)-listener: { listener: \"\($0)\", \(Self.quickRetry) }" },
        process.map { "\(name)-process: { process: \"\($0)\" }  # its exit is noticed at once" },
      ]
      return lines.compactMap(\.self)
    }
  }
}

/// A VIP as the operator types it. A missing prefix length or interface can often be detected.
package struct WantedAddress: Hashable, Sendable {
  package let address: IPAddress
  package let prefixLength: Int?
  package let interface: String?

  /// Reads `192.0.2.10`, `192.0.2.10/24` or `192.0.2.10/24 on eth0`.
  package init(_ text: String) throws(UnreadableText) {
    let isComplete = text.contains("/") || text.contains(" ")
    // Any prefix length will do to read the rest.
    let (address, prefixLength, interface) = try AddressText.virtualAddress(text + (isComplete ? "" : "/32"))
    self.address = address
    self.prefixLength = isComplete ? prefixLength : nil
    self.interface = interface
  }
}

// MARK: The text

extension FirstConfiguration {
  /// The file. The key is expected beside it, as `key`.
  package var text: String {
    let hosts = self.hosts.map {
      let role = $0.name == witness?.name ? ", role: witness" : ""
      return "  \($0.name): { address: \(Self.written("\($0.address)"))\(role) }\n"
    }.joined()
    let addresses = virtualAddresses.map {
      "      - \(Self.written("\($0.address)/\($0.prefixLength) on \($0.interface)"))\n"
    }
    let ranks = zip(nodes, priorities).map { "\($0.name): \($1)" }.joined(separator: ", ")
    return """
      # Use the same file on every node. Each node finds its entry under `nodes` by its host name.
      # After editing, validate it with `baton check` and roll it out with `baton apply`.
      cluster: \(name)
      key-file: key  # beside this file
      \(timeout)\(safety)
      nodes:
      \(hosts)
      groups:
        \(name):
          # The virtual IP addresses (VIPs), which move together.
          virtual-addresses:
      \(addresses.joined())\
          # \(followsPrimary ? "These nodes may hold" : "The healthy node with the highest priority holds") the VIPs.
          priority: { \(ranks) }
      \(drain)\(probeSection)
      """
  }

  /// Only a comment, since stops and maintenance then take longer.
  private var drain: String {
    guard probes.contains(where: \.isOfWebServer), !followsPrimary, witness == nil else { return "" }
    // An odd number of nodes has a quorum unless the file says otherwise.
    let safety: String =
      nodes.count.isMultiple(of: 2) ? "" : "    #safety: available  # required for draining; allows split brain\n"
    return """
          # Lets all open connections finish on the old master after any planned move. Two hosts serve meanwhile.
          #drain: 30s
      \(safety)
      """
  }

  /// A group that follows a primary has no ride-through.
  private var timeout: String {
    guard followsPrimary else { return "" }
    return """
      # Failover waits this long for a silent node, so that a short stall resets no connection.
      heartbeat: { timeout: \(DurationText.format(TimeoutAdvice.usual)) }

      """
  }

  private var safety: String {
    guard let witness else {
      guard nodes.count >= 4 else { return "" }
      return """
        # In a network partition, only the majority serves with `quorum`, and every side with `available`.
        safety: \(nodes.count.isMultiple(of: 2) ? "available" : "quorum")

        """
    }
    return """
      # In a network partition, only the majority serves the VIPs. \(witness.name) votes but holds no VIPs.
      safety: quorum

      """
  }

  /// The nodes' priorities. The first node has the highest.
  package var priorities: [Int] {
    nodes.indices.map { 200 - 100 * $0 / max(nodes.count - 1, 1) }
  }

  private var probeSection: String {
    guard !probes.isEmpty else {
      return """
            # Without a probe, a failed service causes no failover. To add a health check:
            #probes:
            #  service: { http: "http://127.0.0.1/" }

        """
    }
    let effect: String =
      followsPrimary
      ? "The VIPs follow the primary, and go down while there is none."
      : "If one fails on the master, the VIPs move to a healthy node."
    return """
          # Health checks, run on each node. \(effect)
          probes:
            \(probes.flatMap(\.lines).joined(separator: "\n      "))

      """
  }

  /// IPv6 addresses have colons, which mean something in YAML.
  private static func written(_ text: String) -> String { text.contains(":") ? "\"\(text)\"" : text }
}
