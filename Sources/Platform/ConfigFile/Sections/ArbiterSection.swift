// `arbiter: { etcd: { endpoints: [https://10.0.0.21:2379] } }`: the external tie-breaker.

import Base
import Etcd
import Health
import Settings

/// `arbiter:` as written.
struct DraftArbiter {
  var etcd: EtcdSettings
  /// What all keys begin with; nil for the usual one.
  var prefix: String?
  /// Where the key stands.
  var position: SourcePosition
  /// Whether the file leaves `lease` to its default.
  var isLeaseDefault: Bool

  /// The share of etcd's lease that is always left, since it is renewed after a quarter. With a longer timeout, a
  /// successor may have to wait after an agent's crash, and the gate is renewed by transactions.
  private static let leaseLeft: Double = 0.75

  /// The longest default timeout that suits the file's `lease`; nil if it has none.
  var longestTimeout: Duration? { isLeaseDefault ? nil : etcd.span.scaled(by: Self.leaseLeft) }

  /// The settings with a default lease that outlasts a default timeout, in etcd's whole seconds.
  func settings(for cluster: ClusterSettings) -> EtcdSettings {
    guard isLeaseDefault, cluster.isPatient, let timeout = cluster.timeout else { return etcd }
    var longer: EtcdSettings = etcd
    let seconds: Double = timeout / Duration.seconds(1) / Self.leaseLeft
    longer.span = max(etcd.span, .seconds(Int(seconds.rounded(.up))))
    return longer
  }

  /// The prefix with a slash at its end, so that no cluster's keys begin like another one's.
  func prefix(of cluster: String) -> String {
    let prefix = prefix ?? "/baton/\(cluster)"
    return prefix.hasSuffix("/") ? prefix : prefix + "/"
  }
}

extension Reader where Value == DraftArbiter {
  static var arbiter: Reader {
    section("the arbiter's settings", example: example) { map in
      map.required("etcd", .etcd(at: map.position), example: "etcd: { endpoints: [\"https://10.0.0.21:2379\"] }")
    }
  }

  private static let example = "{ etcd: { endpoints: [\"https://10.0.0.21:2379\"] } }"

  private static func etcd(at position: SourcePosition) -> Reader {
    section("etcd's settings", example: "{ endpoints: [\"https://10.0.0.21:2379\"] }") { map in
      let member = Reader<EtcdMember>.scalar("the URL of a member", example: "https://10.0.0.21:2379", EtcdMember.init)
      let members = map.required(
        "endpoints",
        .oneOrMore(of: member.located, "endpoint", plural: "endpoints", count: 1...16),
        example: "endpoints: [\"https://10.0.0.21:2379\"]"
      )
      let prefix = map.optional("prefix", .text("a key prefix", example: "/baton/"))
      let span = map.optional("lease", .duration(in: .seconds(1) ... .seconds(60)))
      let speaksTLS = members?.contains { $0.value.speaksTLS } ?? true
      if let other = members?.first(where: { $0.value.speaksTLS != speaksTLS }) {
        map.subject.diagnostics.error(
          at: other.position,
          "some endpoints are `https` and others `http`",
          "use the same scheme for all members"
        )
      }
      if !speaksTLS { map.reject(TLSKeys.all, because: "only `https` has it", "write `https://` in the endpoints") }
      let tls = speaksTLS ? TLSKeys.read(map, host: "", isLocal: false) : nil
      guard let members else { return nil }
      var etcd = EtcdSettings(endpoints: members.map(\.value.endpoint), tls: tls)
      if let span { etcd.span = span }
      return DraftArbiter(etcd: etcd, prefix: prefix, position: position, isLeaseDefault: span == nil)
    }
  }
}

extension Reader where Value == ArbiterLoss {
  /// `on-arbiter-loss: drop`
  static var arbiterLoss: Reader {
    let words = ArbiterLoss.allCases.map(\.rawValue)
    return scalar(alternatives(words.map { "`\($0)`" })) { (text) throws(UnreadableText) in
      guard let value = ArbiterLoss(rawValue: text) else {
        throw UnreadableText(
          "expected \(alternatives(words.map { "`\($0)`" })), found \(quoted(text))",
          didYouMean(text, among: words)
        )
      }
      return value
    }
  }
}

/// One member of etcd, as its own tools are told of it.
private struct EtcdMember {
  let endpoint: Endpoint
  let speaksTLS: Bool

  init(_ text: String) throws(UnreadableText) {
    let scheme = text.firstRange(of: "://").map { text[..<$0.lowerBound].lowercased() } ?? "http"
    guard scheme == "http" || scheme == "https" else {
      throw UnreadableText("etcd does not speak \(quoted(scheme))", "write, for example, `https://10.0.0.21:2379`")
    }
    var authority = text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]
    if authority.hasSuffix("/") { authority.removeLast() }
    let (host, port) = try AddressText.split(String(authority))
    guard host == "localhost" || IPAddress(host) != nil else {
      throw UnreadableText(
        "\(quoted(host)) is not an IP address, and a failover must not depend on DNS",
        "write its address, and the name as `server-name` if the certificate is for that"
      )
    }
    endpoint = Endpoint(
      address: try AddressText.probeAddress(host),
      port: try port.map { (text) throws(UnreadableText) in try AddressText.port(text) } ?? EtcdSettings.defaultPort
    )
    speaksTLS = scheme == "https"
  }
}
