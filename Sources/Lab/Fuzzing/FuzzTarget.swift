// Baton's decoders of bytes from outside, each as one function that any bytes may be fed to. A fuzzer feeds what it makes
// up (Sources/Lab/fuzz), and the tests feed what it once found (Tests/Unit/FuzzingTests/Corpus), and mutations of that.
//
// Bytes may be refused, but nothing may trap, and what is accepted must keep a promise that each target states.

/// One door through which bytes come in.
package enum FuzzTarget: String, CaseIterable, Sendable {
  /// A raw datagram, from any host that reaches the port.
  case datagram
  /// A heartbeat behind a MAC that holds: a peer that is mad or newer.
  case heartbeat
  /// A node that hears mad peers while time passes.
  case node
  /// A peer's list of connections, as it arrives and once it is decrypted.
  case connectionList = "connection-list"
  /// A VRRP advertisement, from any host on the link.
  case advertisement
  /// What a router says on a BGP connection.
  case bgpMessage = "bgp-message"
  /// A BGP session that hears a mad router while routes change and time passes.
  case bgpSession = "bgp-session"
  /// What a client says on the control socket, to the daemon.
  case request
  /// What a daemon says on the control socket, to the CLI.
  case response
  /// A configuration file.
  case configuration
  /// A key file.
  case keyFile = "key-file"
  /// A file of keepalived that is to be imported.
  case keepalived
  /// A message on the channel between agent and guardian.
  case message
  /// What a web server answers to a probe.
  case httpAnswer = "http-answer"
  /// What any other service answers to a probe.
  case probeAnswer = "probe-answer"
  /// What PostgreSQL or MySQL answers to a probe that logs in.
  case databaseAnswer = "database-answer"
  /// A regular expression, and a text that it is looked for in.
  case pattern
  /// A message in protobuf's encoding.
  case protobuf
  /// The message of a gRPC health service, in its frame.
  case grpcHealth = "grpc-health"
  /// What a gRPC server answers to a probe, as HTTP/2.
  case grpcAnswer = "grpc-answer"
  /// What etcd answers to two calls, as HTTP/2.
  case etcdAnswer = "etcd-answer"
  /// The messages of etcd, one after the other, to a node that claims a group.
  case etcdMessages = "etcd-messages"
  /// The certificate of a probed service.
  case certificate
  /// What the helper is asked for.
  case helperRequest = "helper-request"
  /// The stream between agent and prober.
  case proberMessages = "prober-messages"
  /// What the BGP speaker tells the agent.
  case speakerReport = "speaker-report"
  /// What a hook, a check or a provider writes.
  case programOutput = "program-output"
  /// ARP, a neighbour advertisement or an IPv4 packet, from any host on the link.
  case linkPacket = "link-packet"
  /// What the kernel says of interfaces and addresses.
  case netlink
  /// The path, the query and the token of a request to baton-web.
  case webRequest = "web-request"
  /// state.json.
  case stateFile = "state-file"
  /// A line of the journal, or the mark beside it.
  case journal
  /// A flight record.
  case flight

  /// Feeds some bytes.
  ///
  /// - Returns: Whether they were understood, rather than refused.
  /// - Throws: The promise that was not kept.
  package func feed(_ bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    switch self {
    case .datagram: try HeartbeatHeaders.feed(bytes)
    case .heartbeat: try Datagrams.feed(signing: bytes)
    case .node: try MadPeers.feed(bytes)
    case .connectionList: try ConnectionLists.feed(bytes)
    case .advertisement: try Advertisements.feed(bytes)
    case .bgpMessage: try BGPMessages.feed(bytes)
    case .bgpSession: try BGPSessions.feed(bytes)
    case .request: try ControlLines.feed(requests: bytes)
    case .response: try ControlLines.feed(response: bytes)
    case .configuration: try Files.feed(configuration: bytes)
    case .keyFile: try Files.feed(keys: bytes)
    case .keepalived: try Files.feed(keepalived: bytes)
    case .message: try GuardianMessages.feed(bytes)
    case .httpAnswer: try HTTPAnswers.feed(bytes)
    case .probeAnswer: try ProbeAnswers.feed(bytes)
    case .databaseAnswer: try DatabaseAnswers.feed(bytes)
    case .pattern: try Patterns.feed(bytes)
    case .protobuf: try GRPCAnswers.feed(protobuf: bytes)
    case .grpcHealth: try GRPCAnswers.feed(health: bytes)
    case .grpcAnswer: try GRPCAnswers.feed(stream: bytes)
    case .etcdAnswer: try EtcdAnswers.feed(stream: bytes)
    case .etcdMessages: try EtcdAnswers.feed(messages: bytes)
    case .certificate: try Certificates.feed(bytes)
    case .helperRequest: try OtherProcesses.feed(helperRequest: bytes)
    case .proberMessages: try OtherProcesses.feed(prober: bytes)
    case .speakerReport: try OtherProcesses.feed(speaker: bytes)
    case .programOutput: try OtherProcesses.feed(output: bytes)
    case .linkPacket: try Packets.feed(link: bytes)
    case .netlink: try Packets.feed(netlink: bytes)
    case .webRequest: try WebRequests.feed(bytes)
    case .stateFile: try StoredFiles.feed(state: bytes)
    case .journal: try StoredFiles.feed(journal: bytes)
    case .flight: try StoredFiles.feed(flight: bytes)
    }
  }
}

/// Something that must hold for all bytes, and did not.
package struct BrokenPromise: Error, CustomStringConvertible {
  /// What was promised and what came out.
  package let description: String

  init(_ description: String) { self.description = description }
}

/// Checks a promise.
func promise(_ isKept: Bool, _ text: @autoclosure () -> String) throws(BrokenPromise) {
  guard isKept else { throw BrokenPromise(text()) }
}

/// Checks that a text from outside can do no harm in a log or a terminal.
func promise(isOneLine text: String) throws(BrokenPromise) {
  let isPrintable = text.unicodeScalars.allSatisfy { $0.properties.generalCategory != .control }
  try promise(isPrintable && text.unicodeScalars.count < 256, "not a line: \(text.debugDescription)")
}

/// Checks that a value was written as something that reads the same.
func promise<Value: Equatable>(_ value: Value, readsBackAs again: Value?) throws(BrokenPromise) {
  try promise(again == value, "\(value) became \(again.map { "\($0)" } ?? "unreadable")")
}

extension ArraySlice<UInt8> {
  /// The bytes as they might arrive, so many at a time.
  func portions(of size: Int) -> [ArraySlice<UInt8>] {
    stride(from: 0, to: count, by: Swift.max(size, 1)).map { dropFirst($0).prefix(Swift.max(size, 1)) }
  }
}
