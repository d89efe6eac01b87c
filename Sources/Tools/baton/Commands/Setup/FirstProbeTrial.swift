// Tries the probes of a first configuration on this host, as the daemon will read them from the file.
//
// `baton` has neither a TLS library nor database clients. It tries the first step of such probes, and says so.

import ConfigText
import Base
import ConfigFile
import Health
import Settings

/// Finds out whether a first configuration's probes pass now.
struct FirstProbeTrial {
  enum Verdict: Equatable, CustomStringConvertible {
    case passes
    /// The service is reachable. The value names the steps that were not tried.
    case reaches(untried: String)
    /// The probe passes, although this program serves nobody.
    case overlooksStop(of: String)
    case fails(String)

    var description: String {
      switch self {
      case .passes: "It passes on this host."
      case .reaches(let rest): "It reaches the service. Once Baton runs, `baton probes` shows whether \(rest)."
      case .overlooksStop(let program): "It does not notice that a signal has stopped \(program) on this host."
      case .fails(let cause): "It fails on this host: \(cause)"
      }
    }
  }

  let host: HostView

  /// One for each probe. It is nil when the file has mistakes, which are reported when it is written.
  func verdicts(on first: FirstConfiguration) -> [Verdict?] {
    first.probes.map { verdict(on: $0, of: first) }
  }

  private func verdict(on probe: FirstConfiguration.Probe, of whole: FirstConfiguration) -> Verdict? {
    let first = FirstConfiguration(
      name: whole.name,
      nodes: whole.nodes,
      virtualAddresses: whole.virtualAddresses,
      probes: [probe]
    )
    let parsed = try? NodeConfiguration.parse(
      text: first.text,
      fileName: "",
      hostName: "",
      node: first.nodes.first?.name
    )
    let verdicts: [Verdict] = (parsed?.settings.groups.first?.probes ?? []).map { verdict(on: $0.kind) }
    if let other = verdicts.first(where: { $0 != .passes }) { return other }
    let stopped: LocalService? = host.services.first { $0.isStopped && $0.name == probe.process }
    return stopped.map { .overlooksStop(of: $0.name) } ?? verdicts.first
  }

  private func verdict(on kind: ProbeSpecification.Kind) -> Verdict {
    switch kind {
    case .tcp(let probe): return ask(probe.target, probe.exchange ?? Exchange(), overUDP: false)
    case .udp(let probe): return ask(.endpoint(probe.endpoint), probe.exchange, overUDP: true)
    case .dns(let probe): return ask(probe)
    case .http(let probe) where probe.tls != nil: return greet(probe.listener)
    case .http(let probe) where probe.role != nil: return connect(to: probe.listener)
    case .http(let probe): return ask(probe)
    case .watch(.listener(let watch)):
      let sockets = host.services.filter { $0.port == watch.port && $0.isUDP == (watch.transport == .udp) }
      let isOpen: Bool = sockets.contains { watch.address.map($0.serves) ?? !$0.addresses.allSatisfy(\.isLoopback) }
      return isOpen ? .passes : .fails("nothing listens on \(watch)")
    // The process was found a moment ago, by its socket.
    case .watch(.process): return .passes
    default:
      guard kind.traits.isOfDatabase, let contact = kind.contact else { return .reaches(untried: "it passes") }
      return connect(to: contact.target)
    }
  }

  /// - Parameter fault: Says what is wrong with an answer; nil when nothing is.
  private func judge(_ trial: ServiceTrial, as good: Verdict = .passes, fault: (ServiceTrial.Reply) -> String?)
    -> Verdict
  {
    let reply: ServiceTrial.Reply = host.trial(trial)
    return (reply.failure ?? fault(reply)).map { .fails("\(trial.target): \($0)") } ?? good
  }

  private func connect(to database: Target) -> Verdict {
    judge(ServiceTrial(database), as: .reaches(untried: "it gets the role")) { _ in nil }
  }

  private func ask(_ target: Target, _ exchange: Exchange, overUDP isUDP: Bool) -> Verdict {
    judge(ServiceTrial(target, sending: exchange.send, overUDP: isUDP)) { reply in
      var check = BodyCheck(exchange.expect)
      check.feed(reply.bytes)
      return check.isKept ? nil : "unexpected answer"
    }
  }

  private func ask(_ probe: HTTPProbe) -> Verdict {
    let request = "\(probe.method) \(probe.path) HTTP/1.1\r\nHost: \(probe.host)\r\nUser-Agent: baton\r\n\r\n"
    return judge(ServiceTrial(probe.listener, sending: Array(request.utf8))) { reply in
      guard let status: Int = reply.status else { return "the answer is not HTTP" }
      return probe.expectedStatus.contains { $0.contains(status) } ? nil : "\(ProbeOutcome.wrongStatus(status))"
    }
  }

  /// The dialogue is that for TCP, where two bytes of length precede each message.
  private func ask(_ probe: DNSProbe) -> Verdict {
    var dialogue = DNSDialogue(probe, id: 1)
    let query = Array(dialogue.question().dropFirst(2))
    return judge(ServiceTrial(.endpoint(probe.endpoint), sending: query, overUDP: true)) { reply in
      guard case .complete(let fault, _) = dialogue.hear(Self.vector(reply.bytes)) else { return "incomplete answer" }
      return fault?.description
    }
  }

  private func greet(_ target: Target) -> Verdict {
    judge(ServiceTrial(target, sending: Self.clientHello), as: .reaches(untried: "the URL has a good status")) {
      reply in
      switch reply.bytes.first {
      case 0x16: nil
      case 0x15: "the TLS handshake was refused; if the server needs SNI, add `server-name` to the probe"
      default: "the answer is not TLS"
      }
    }
  }

  /// A ClientHello for TLS 1.2 and 1.3 without a server name. It has no key share, so a server of TLS 1.3 asks for one
  /// (RFC 8446, section 4.2.8).
  private static var clientHello: [UInt8] {
    let groups: [UInt8] = [0, 10] + vector(vector([0, 29, 0, 23, 0, 24, 0, 25]))
    let signatures: [UInt8] = [0, 13] + vector(vector([4, 3, 5, 3, 6, 3, 8, 4, 8, 5, 8, 7, 4, 1, 5, 1]))
    let versions: [UInt8] = [0, 43] + vector([4, 3, 4, 3, 3])
    let keyShare: [UInt8] = [0, 51] + vector([0, 0])
    let ciphers: [UInt8] = [
      0x13, 1, 0x13, 2, 0x13, 3, 0xc0, 0x2b, 0xc0, 0x2c, 0xc0, 0x2f, 0xc0, 0x30, 0xcc, 0xa8, 0xcc, 0xa9,
    ]
    let random: [UInt8] = (0..<32).map { _ in UInt8.random(in: 0 ... .max) }
    let extensions: [UInt8] = vector(groups + signatures + versions + keyShare)
    let fields: [[UInt8]] = [[3, 3], random, [0], vector(ciphers), [1, 0], extensions]
    let message: [UInt8] = [1, 0] + vector(Array(fields.joined()))
    return [0x16, 3, 1] + vector(message)
  }

  /// Prefixes the bytes with their two-byte length.
  private static func vector(_ bytes: [UInt8]) -> [UInt8] {
    [UInt8(truncatingIfNeeded: bytes.count >> 8), UInt8(truncatingIfNeeded: bytes.count)] + bytes
  }
}
