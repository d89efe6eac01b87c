// A virtual service has one probe for all its servers. `server` stands for each server's address, and for its port too
// unless one follows. Examples are `http: /health`, `tcp: server:8080` and `exec: [ /usr/lib/check, server, port ]`.

import Base
import Health

/// A probe as written, before a server's address is filled in.
struct ServerProbe {
  /// The name of the service.
  let service: String
  let node: YAMLNode
  let subject: Subject

  /// The probe of one server; nil when there is none, or when it is wrong, which has been reported.
  func probe(of server: RealServer) -> ProbeSpecification? {
    switch node.content {
    case .scalar("off"): return nil
    case .scalar(let kind) where Self.targets.contains(kind):
      let main = YAMLNode(content: .scalar(kind == "http" ? "/" : "server"), position: node.position)
      return read([YAMLNode.Entry(key: Located(value: kind, position: node.position), value: main)], for: server)
    case .mapping(let entries): return read(entries, for: server)
    default:
      subject.expected("a probe, or `off`", found: node, "write, for example, `{ http: /health }`")
      return nil
    }
  }

  /// Returns a probe that only connects to the server.
  static func connection(to server: RealServer, of service: String) -> ProbeSpecification {
    ProbeSpecification(
      name: service,
      kind: .tcp(TCPProbe(target: .endpoint(server.endpoint))),
      interval: ProbeDefaults.interval,
      timeout: ProbeDefaults.timeout,
      rise: ProbeDefaults.rise,
      fall: ProbeDefaults.fall,
      consequence: .ineligible
    )
  }

  /// The kinds whose main key says where to connect.
  private static let targets = Set(ProbeTraits.all.filter(\.contactsService).map(\.name))

  private func read(_ entries: [YAMLNode.Entry], for server: RealServer) -> ProbeSpecification? {
    let entries = entries.map { YAMLNode.Entry(key: $0.key, value: filled($0.value, of: $0.key.value, for: server)) }
    let map = MappingReader(entries: entries, position: node.position, subject: subject)
    let probe = ProbeSpecification.read(map, name: service)
    map.reject(
      ["on-failure", "weight", "peers"],
      because: "the probe of a server decides about that server alone",
      "remove it, or write a probe of the group"
    )
    map.reject(["when-full"], because: "this host cannot see a real server's sockets", "remove it, and raise `fall`")
    map.finish()
    guard let probe, let asked = probe.kind.endpoint?.address, asked.isLoopback, !server.address.isLoopback else {
      return probe
    }
    subject.diagnostics.error(
      at: node.position,
      "\(subject.name): \(quoted("\(asked)")) is this host, whichever server the probe is for",
      "write `server` in its place"
    )
    return nil
  }

  // MARK: The server's address

  /// The value of a key with the server's address and port where they belong.
  private func filled(_ node: YAMLNode, of key: String, for server: RealServer) -> YAMLNode {
    switch (key, node.content) {
    case ("http", .scalar(let text)):
      YAMLNode(
        content: .scalar(Self.url(text.hasPrefix("/") ? "http://server\(text)" : text, server)),
        position: node.position
      )
    case ("exec", .sequence(let words)), ("gateway", .sequence(let words)):
      YAMLNode(content: .sequence(words.map { filled($0, of: "gateway", for: server) }), position: node.position)
    case ("gateway", .scalar("server")): YAMLNode(content: .scalar("\(server.address)"), position: node.position)
    case ("gateway", .scalar("port")): YAMLNode(content: .scalar("\(server.port)"), position: node.position)
    case (_, .scalar(let text)) where Self.targets.contains(key):
      YAMLNode(content: .scalar(Self.target(text, server)), position: node.position)
    default: node
    }
  }

  /// `server`, or `server:8080`; any other text stays as it is.
  private static func target(_ text: String, _ server: RealServer) -> String {
    let host = server.address.family == .v4 ? "\(server.address)" : "[\(server.address)]"
    // A server of a firewall-mark service has no port. The text is kept, so that the error quotes what was written.
    if text == "server" { return server.port == 0 ? text : "\(host):\(server.port)" }
    return text.hasPrefix("server:") ? host + text.dropFirst("server".count) : text
  }

  private static func url(_ text: String, _ server: RealServer) -> String {
    guard let scheme = text.firstRange(of: "://") else { return text }
    let authority = text[scheme.upperBound...].prefix { !"/?#".contains($0) }
    return text[..<scheme.upperBound] + target(String(authority), server) + text[authority.endIndex...]
  }
}
