// One connection to an etcd member, with concurrent unary calls over HTTP/2.

import Base
import Etcd
import Health
import NIOCore
import NIOHPACK
import Protocols

/// The reason why a request to etcd failed, worded for the operator.
package struct EtcdFault: Error, Hashable {
  package let text: String
  /// Whether a healthy member refused the request, as for a missing permission, so that retrying would not help.
  var isRefusal = false
}

/// A connection to one member. Confined to one event loop.
package final class EtcdConnection {
  package typealias Completion = (Result<ArraySlice<UInt8>, EtcdFault>) -> Void

  /// The size limit of one response in bytes. A thousand groups need a tenth of it.
  private static let maximumAnswer: Int = 4 << 20

  private struct Pending {
    let call: GRPCCall
    let completion: Completion
    var fault: EtcdFault?
  }

  private let client: GRPCClient
  private let authority: String
  private let isSecure: Bool
  /// The reason why the connection was closed, or nil while it is open.
  private var ending: EtcdFault?
  private var pending: [Pending] = []

  package init(to endpoint: Endpoint, _ settings: TLSSettings?) {
    client = GRPCClient(to: .endpoint(endpoint), settings)
    (authority, isSecure) = (settings?.serverName ?? "\(endpoint)", settings != nil)
  }

  var isUsable: Bool { client.takesCalls }

  /// A warning about the server's certificate, such as that it expires soon, or nil.
  var warning: String? { client.tls?.warning }

  func open(on loop: any EventLoop, timeout: TimeAmount) { client.open(on: loop, timeout: timeout, report: handle) }

  /// Adds the handlers to the pipeline of a channel that is not connected yet.
  package func configure(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
    try client.configure(pipeline, report: handle)
  }

  /// Calls a gRPC method, and passes the response message to `completion`.
  ///
  /// - Parameter isStream: Whether the method is a streaming one. The request stream then stays open until the response
  ///   arrives, because etcd's gRPC proxy drops unanswered requests when the client closes it.
  package func call(_ method: String, _ message: [UInt8], isStream: Bool = false, _ completion: @escaping Completion) {
    if let ending { return completion(.failure(ending)) }
    let head: HPACKHeaders = GRPCCall.head(method, at: authority, overTLS: isSecure)
    let call = GRPCCall(head, message, limit: Self.maximumAnswer, isStream: isStream) { [weak self] in
      self?.handle($1, of: $0)
    }
    pending.append(Pending(call: call, completion: completion))
    client.start(call)
  }

  /// Closes the connection, and fails all pending calls with `fault`.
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
      // A streaming call completes at its first message, because etcd's proxy gives every stream the status CANCELLED.
      guard call.isStream, pending[index].fault == nil, let content = try? ProtobufMessage.content(ofFrame: call.answer)
      else { return }
      // The call is removed before `endRequest`, whose write can close the connection and fail all pending calls.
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
  /// The length in characters at which error messages are truncated. etcd's own messages are shorter.
  private static let longestMessage = 160

  /// Translates a gRPC error from etcd into a message with a remedy, if one is known
  /// (server/etcdserver/api/v3rpc/rpctypes/error.go).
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
  /// The string with percent escapes such as `%20` decoded, which gRPC uses in status messages.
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
