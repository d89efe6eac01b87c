// One connection to an etcd member, with concurrent unary calls over HTTP/2.

import Base
import Etcd
import Health
import NIOCore
import NIOHPACK
import Protocols

/// Why etcd has not done what it was asked for, for people.
package struct EtcdFault: Error, Hashable {
  package let text: String
  /// Whether the same member would say the same again, though it is healthy.
  var isRefusal = false
}

/// A connection to one member. Lives on one event loop.
package final class EtcdConnection {
  package typealias Completion = (Result<ArraySlice<UInt8>, EtcdFault>) -> Void

  /// The most bytes that one answer may have: a thousand groups take a tenth.
  private static let maximumAnswer: Int = 4 << 20

  private struct Pending {
    let call: GRPCCall
    let completion: Completion
    var fault: EtcdFault?
  }

  private let client: GRPCClient
  private let authority: String
  private let isSecure: Bool
  /// Why it is over; nil while it is not.
  private var ending: EtcdFault?
  private var pending: [Pending] = []

  package init(to endpoint: Endpoint, _ settings: TLSSettings?) {
    client = GRPCClient(to: .endpoint(endpoint), settings)
    (authority, isSecure) = (settings?.serverName ?? "\(endpoint)", settings != nil)
  }

  var isUsable: Bool { client.takesCalls }

  /// That the server's certificate ends soon; nil when it does not.
  var warning: String? { client.tls?.warning }

  func open(on loop: any EventLoop, timeout: TimeAmount) { client.open(on: loop, timeout: timeout, report: handle) }

  /// Fills the pipeline of a channel that is not connected yet.
  package func configure(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
    try client.configure(pipeline, report: handle)
  }

  /// Calls a method; `completion` gets the message that comes back.
  ///
  /// - Parameter isStream: Whether the method takes any number of messages. This side then stays open until the answer
  ///   is there: etcd's gRPC proxy drops what it has not answered when the client closes.
  package func call(_ method: String, _ message: [UInt8], isStream: Bool = false, _ completion: @escaping Completion) {
    if let ending { return completion(.failure(ending)) }
    let head: HPACKHeaders = GRPCCall.head(method, at: authority, overTLS: isSecure)
    let call = GRPCCall(head, message, limit: Self.maximumAnswer, isStream: isStream) { [weak self] in
      self?.handle($1, of: $0)
    }
    pending.append(Pending(call: call, completion: completion))
    client.start(call)
  }

  /// Closes it; calls under way have failed.
  func close(because fault: EtcdFault) {
    guard ending == nil else { return }
    ending = fault
    client.close()
    let failed: [Pending] = pending
    pending = []
    for call in failed { call.completion(.failure(fault)) }
  }

  private func handle(_ event: GRPCClient.Event) {
    switch event {
    case .connected, .ready: break
    case .connectFailed(let error), .error(let error):
      close(because: EtcdFault(text: "\(client.outcome(of: error, at: client.isReady ? .answer : .connecting))"))
    case .noHTTP2: close(because: EtcdFault(text: "the server offers no HTTP/2"))
    case .goAway: close(because: EtcdFault(text: "the server sent GOAWAY"))
    case .closed: close(because: EtcdFault(text: "closed"))
    }
  }

  private func handle(_ event: GRPCCall.Event, of call: GRPCCall) {
    guard let index = pending.firstIndex(where: { $0.call === call }) else { return }
    func finish(_ result: Result<ArraySlice<UInt8>, EtcdFault>) { pending.remove(at: index).completion(result) }
    switch event {
    case .sent: break
    case .headers(let headers, let isLast):
      if let status = headers.first(name: ":status"), status != "200" {
        let shown: String = ReceivedText.shown(status)
        pending[index].fault = EtcdFault(text: "HTTP status \(shown): this is not etcd, or a proxy is in the way")
      }
      if isLast { finish(pending[index].fault.map { .failure($0) } ?? Self.result(of: call, trailers: headers)) }
    case .data(isLast: true): finish(.failure(EtcdFault(text: "an answer without a status")))
    case .data(isLast: false):
      // The status of a stream says nothing of its answer: the proxy calls every end a cancellation.
      guard call.isStream, pending[index].fault == nil, let content = try? ProtobufMessage.content(ofFrame: call.answer)
      else { return }
      // Writing can end the connection, and with it all that is pending.
      let completion: Completion = pending.remove(at: index).completion
      call.endRequest()
      completion(.success(content))
    case .tooLong: close(because: EtcdFault(text: "response too long"))
    case .reset(let code): finish(.failure(EtcdFault(text: "the server reset the stream: \(code)")))
    }
  }

  private static func result(of call: GRPCCall, trailers: HPACKHeaders) -> Result<ArraySlice<UInt8>, EtcdFault> {
    let status: Int? = trailers.first(name: "grpc-status").flatMap { Int($0) }
    guard status == 0 else {
      let message: String = (trailers.first(name: "grpc-message") ?? "").removingPercentEncoding
      return .failure(EtcdFault(status: status, message: message))
    }
    guard let content = try? ProtobufMessage.content(ofFrame: call.answer) else {
      return .failure(EtcdFault(text: "malformed response"))
    }
    return .success(content)
  }
}

extension EtcdFault {
  /// In characters; the messages of etcd itself are shorter.
  private static let longestMessage = 160

  /// What a gRPC status says, with the way out where there is one (server/etcdserver/api/v3rpc/rpctypes/error.go).
  fileprivate init(status: Int?, message: String) {
    let name = status.map(GRPCStatus.name) ?? "no status"
    let text = message.isEmpty ? name : ReceivedText.shown(message, atMost: Self.longestMessage)
    switch message {
    case let text where text.contains("database space exceeded"):
      self.init(text: "its storage quota is exceeded: compact and defragment it, then disarm its alarm")
    case let text where text.contains("permission denied"):
      self.init(text: "its user may not read and write below `prefix`: grant it a role that may", isRefusal: true)
    case let text where text.contains("user name is empty") || text.contains("invalid auth token"):
      self.init(
        text: "it requires authentication: set `client-certificate` to the certificate of an etcd user",
        isRefusal: true
      )
    case let text where text.contains("no leader"):
      self.init(text: "its members have no leader: a majority of them is gone or cut off")
    case let said where said.contains("timed out") || said.contains("too many requests"):
      self.init(text: "it is overloaded, or its disk is slow: \(text)")
    default: self.init(text: text)
    }
  }
}

extension String {
  /// With `%20` and the like as what they stand for, as gRPC encodes messages.
  fileprivate var removingPercentEncoding: String {
    var bytes: [UInt8] = []
    var rest = Array(utf8)[...]
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "%"), let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16) {
        rest = rest.dropFirst(2)
        bytes.append(code)
      } else {
        bytes.append(byte)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
