// One connection to a member of etcd: calls over HTTP/2, several at the same time, each with one message there and one back.
//
// The frames are NIO's, as for the gRPC probe. A call has a stream of its own, and what a stream's window takes is more than any answer.

import Protocols
import Base
import Etcd
import Health
import NIOCore
import NIOHPACK
import NIOHTTP2
import NIOTLS

/// Why etcd has not done what it was asked for, for people.
package struct EtcdFault: Error, Hashable {
  package let text: String
  /// Whether the same member would say the same again, though it is well.
  var isRefusal = false
}

/// A connection to one member. Lives on one event loop.
package final class EtcdConnection: ChannelInboundHandler {
  package typealias InboundIn = HTTP2Frame
  package typealias OutboundOut = HTTP2Frame
  package typealias Completion = (Result<ArraySlice<UInt8>, EtcdFault>) -> Void

  /// The most bytes that one answer may have: a thousand groups take a tenth.
  private static let maximumAnswer = 4 << 20
  /// Client streams are odd and have 31 bits (RFC 9113, section 5.1.1).
  private static let lastStream = 1 << 30

  private struct Call {
    let completion: Completion
    let isStream: Bool
    var answer: [UInt8] = []
    var fault: EtcdFault?
  }

  private let target: Target
  private let settings: TLSSettings?
  private var tls: TLSLayer?
  private var channel: (any Channel)?
  private var isReady = false
  /// Why it is over; nil while it is not.
  private var ending: EtcdFault?
  private var isOver: Bool { ending != nil }
  private var lastStream = -1
  private var calls: [Int: Call] = [:]
  /// What is to be called as soon as there is a connection.
  private var waiting: [(method: String, message: [UInt8], isStream: Bool, completion: Completion)] = []
  private var lastError: (any Error)?

  package init(to endpoint: Endpoint, _ settings: TLSSettings?) {
    (target, self.settings) = (.endpoint(endpoint), settings)
  }

  /// Whether it takes further calls.
  var isUsable: Bool { !isOver && lastStream < Self.lastStream }

  /// That the server's certificate ends soon; nil when it does not.
  var warning: String? { tls?.warning }

  func open(on loop: any EventLoop, timeout: TimeAmount) {
    do {
      tls = try settings.map { try TLSLayer($0, to: target, protocols: ["h2"]) }
    } catch {
      return end(because: error)
    }
    Connecting.open(to: target, on: loop, timeout: timeout) { [self] pipeline in
      try configure(pipeline)
    } failed: { [self] error in
      end(because: error)
    }
  }

  /// Puts the connection and what stands before it into the pipeline of a channel that is not connected yet.
  package func configure(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
    if let tls { try pipeline.addHandler(tls.handler) }
    let configuration = NIOHTTP2Handler.ConnectionConfiguration.grpc(window: Self.maximumAnswer)
    try pipeline.addHandlers(NIOHTTP2Handler(mode: .client, connectionConfiguration: configuration), self)
  }

  /// Calls a method; `completion` gets the message that comes back.
  ///
  /// - Parameter isStream: Whether the method takes any number of messages. This side then stays open until the answer is there: etcd's
  ///   gRPC proxy drops what it has not answered when the client closes.
  package func call(_ method: String, _ message: [UInt8], isStream: Bool = false, _ completion: @escaping Completion) {
    if let ending { return completion(.failure(ending)) }
    guard let channel, isReady else { return waiting.append((method, message, isStream, completion)) }
    lastStream += 2
    calls[lastStream] = Call(completion: completion, isStream: isStream)
    let id = HTTP2StreamID(lastStream)
    let headers = HPACKHeaders.grpc(method, at: settings?.serverName ?? "\(target)", overTLS: tls != nil)
    let head = HTTP2Frame(streamID: id, payload: .headers(.init(headers: headers)))
    channel.pipeline.syncOperations.write(NIOAny(head), promise: nil)
    let data = HTTP2Frame.FramePayload.Data(data: .byteBuffer(ByteBuffer(bytes: message)), endStream: !isStream)
    channel.pipeline.syncOperations.writeAndFlush(NIOAny(HTTP2Frame(streamID: id, payload: .data(data))), promise: nil)
  }

  /// Closes it; calls under way have failed.
  func close(because fault: EtcdFault) { end(because: fault) }

  // MARK: The channel

  package func handlerAdded(context: ChannelHandlerContext) {
    channel = context.channel
    if isOver { context.close(promise: nil) }
  }

  package func channelActive(context: ChannelHandlerContext) {
    if tls == nil { ready() }
    context.fireChannelActive()
  }

  package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .handshakeCompleted(let name)? = event as? TLSUserEvent {
      name == "h2" ? ready() : end(because: EtcdFault(text: "the server offers no HTTP/2"))
    }
    context.fireUserInboundEventTriggered(event)
  }

  private func ready() {
    isReady = true
    let calls = waiting
    waiting = []
    for (method, message, isStream, completion) in calls { call(method, message, isStream: isStream, completion) }
  }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    let stream = Int(frame.streamID)
    switch frame.payload {
    case .headers(let headers): read(headers.headers, isLast: headers.endStream, of: stream)
    case .data(let data):
      guard case .byteBuffer(let bytes) = data.data else { return }
      if let update = HTTP2Frame.windowUpdate(after: data) {
        context.writeAndFlush(wrapOutboundOut(update), promise: nil)
      }
      calls[stream]?.answer += bytes.readableBytesView
      if (calls[stream]?.answer.count ?? 0) > Self.maximumAnswer {
        end(because: EtcdFault(text: "an answer without end"))
      }
      if data.endStream { finish(stream, .failure(EtcdFault(text: "an answer without a status"))) }
      finishIfAnswered(stream, context)
    case .rstStream(let code): finish(stream, .failure(EtcdFault(text: "the server broke a call off: \(code)")))
    case .goAway: end(because: EtcdFault(text: "the server goes away"))
    case .priority, .settings, .pushPromise, .ping, .windowUpdate, .alternativeService, .origin: break
    }
  }

  private func read(_ headers: HPACKHeaders, isLast: Bool, of stream: Int) {
    if let status = headers.first(name: ":status"), status != "200" {
      let shown = ReceivedText.shown(status)
      calls[stream]?.fault = EtcdFault(text: "HTTP status \(shown): this is no etcd, or a proxy before it")
    }
    guard isLast, let call = calls[stream] else { return }
    if let fault = call.fault { return finish(stream, .failure(fault)) }
    let status = headers.first(name: "grpc-status").flatMap { Int($0) }
    guard status == 0 else {
      let message = (headers.first(name: "grpc-message") ?? "").removingPercentEncoding
      return finish(stream, .failure(EtcdFault(status: status, message: message)))
    }
    do throws(GRPCFrameFault) {
      finish(stream, .success(try ProtobufMessage.content(ofFrame: call.answer)))
    } catch {
      finish(stream, .failure(EtcdFault(text: "an answer that is none")))
    }
  }

  /// Ends a stream whose answer is whole. Its status says nothing of that answer: the proxy calls every end a cancellation.
  private func finishIfAnswered(_ stream: Int, _ context: ChannelHandlerContext) {
    guard let call = calls[stream], call.isStream, call.fault == nil,
      let content = try? ProtobufMessage.content(ofFrame: call.answer)
    else { return }
    let end = HTTP2Frame.FramePayload.Data(data: .byteBuffer(ByteBuffer()), endStream: true)
    context.writeAndFlush(
      wrapOutboundOut(HTTP2Frame(streamID: HTTP2StreamID(stream), payload: .data(end))),
      promise: nil
    )
    finish(stream, .success(content))
  }

  private func finish(_ stream: Int, _ result: Result<ArraySlice<UInt8>, EtcdFault>) {
    calls.removeValue(forKey: stream)?.completion(result)
  }

  package func errorCaught(context: ChannelHandlerContext, error: any Error) {
    lastError = lastError ?? error
    end(because: lastError ?? error)
  }

  package func channelInactive(context: ChannelHandlerContext) { end(because: lastError ?? EtcdFault(text: "closed")) }

  private func end(because error: any Error) {
    guard !isOver else { return }
    let fault = fault(of: error)
    ending = fault
    channel?.close(promise: nil)
    channel = nil
    let open = waiting.map(\.completion) + calls.values.map(\.completion)
    (waiting, calls) = ([], [:])
    for completion in open { completion(.failure(fault)) }
  }

  private func fault(of error: any Error) -> EtcdFault {
    if let fault = error as? EtcdFault { return fault }
    if let error = error as? TLSUnusable { return EtcdFault(text: "\(error.outcome)") }
    let stage = isReady ? ProbeOutcome.Stage.answer : .connecting
    return EtcdFault(text: "\(tls?.outcome(of: error) ?? Connecting.outcome(of: error, on: target, at: stage))")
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
      self.init(text: "its quota of disk space is used up: compact and defragment it, then disarm its alarm")
    case let text where text.contains("permission denied"):
      self.init(text: "its user may not read and write below `prefix`: grant it a role that may", isRefusal: true)
    case let text where text.contains("user name is empty") || text.contains("invalid auth token"):
      self.init(text: "it wants to know who asks: give `client-certificate` the certificate of a user", isRefusal: true)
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
