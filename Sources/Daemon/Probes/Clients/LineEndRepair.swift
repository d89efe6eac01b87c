// Bare line feeds in an HTTP response, as check scripts behind xinetd send them with `echo`.
//
// RFC 9112, section 2.2, lets a recipient accept them, and curl and HAProxy do. NIO's parser does not and has no switch
// for it, so the carriage returns are put in before it reads. The body stays as it is, since its length and content
// count. Nothing is judged here: whatever is not understood goes on to the parser unchanged.

import NIOCore

/// Ends the lines of a response's head, chunk framing and trailer with CRLF.
final class LineEndRepair: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer

  private enum Part {
    case statusLine
    case fields(isInterim: Bool, isChunked: Bool)
    case chunkSize
    case chunk(remaining: Int)
    case chunkEnd
    case trailer
    case body
  }

  /// The bytes of each line that are kept for parsing: enough for a status code, a chunk size or the transfer codings.
  private static let longestLine: Int = 128

  private var part: Part = .statusLine
  /// The beginning of the current line, without carriage returns.
  private var line: [UInt8] = []
  private var followsReturn: Bool = false

  /// Prepares for a new response.
  func reset() {
    part = .statusLine
    line.removeAll(keepingCapacity: true)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if case .body = part { return context.fireChannelRead(data) }
    context.fireChannelRead(wrapInboundOut(repaired(unwrapInboundIn(data))))
  }

  /// Returns the given part of the response with the missing carriage returns inserted.
  func repaired(_ bytes: ByteBuffer) -> ByteBuffer {
    var input: ByteBuffer = bytes
    var output: ByteBuffer = ByteBufferAllocator().buffer(capacity: input.readableBytes)
    while input.readableBytes > 0 {
      switch part {
      case .body:
        output.writeBuffer(&input)
      case .chunk(let remaining):
        let count: Int = min(remaining, input.readableBytes)
        output.writeBytes(input.readableBytesView.prefix(count))
        input.moveReaderIndex(forwardBy: count)
        part = count == remaining ? .chunkEnd : .chunk(remaining: remaining - count)
      case .statusLine, .fields, .chunkSize, .chunkEnd, .trailer:
        copyLine(from: &input, to: &output)
      }
    }
    return output
  }

  /// Copies the available bytes of the current line, and ends the line with CRLF once its line feed arrives.
  private func copyLine(from input: inout ByteBuffer, to output: inout ByteBuffer) {
    let (carriageReturn, lineFeed): (UInt8, UInt8) = (0x0d, 0x0a)
    let text: ByteBufferView = input.readableBytesView.prefix(while: { $0 != lineFeed })
    output.writeBytes(text)
    input.moveReaderIndex(forwardBy: text.count)
    for byte in text where byte != carriageReturn {
      guard line.count < Self.longestLine else { break }
      line.append(byte)
    }
    if let last: UInt8 = text.last { followsReturn = last == carriageReturn }
    guard input.readableBytes > 0 else { return }
    input.moveReaderIndex(forwardBy: 1)
    if !followsReturn { output.writeInteger(carriageReturn) }
    output.writeInteger(lineFeed)
    followsReturn = false
    part = partAfterLine()
    line.removeAll(keepingCapacity: true)
  }

  private func partAfterLine() -> Part {
    switch part {
    case .statusLine:
      guard !line.isEmpty else { return .statusLine }
      let status: ArraySlice<UInt8> = line.drop(while: { $0 != 0x20 }).dropFirst()
      return .fields(isInterim: status.first == 0x31 && !status.starts(with: "101".utf8), isChunked: false)
    case .fields(let isInterim, let isChunked):
      if line.isEmpty { return isInterim ? .statusLine : isChunked ? .chunkSize : .body }
      return .fields(isInterim: isInterim, isChunked: isChunked || announcesChunks)
    case .chunkSize:
      let digits: Substring = String(decoding: line, as: UTF8.self).prefix(while: { $0.isHexDigit })
      guard let size = Int(digits, radix: 16) else { return .body }
      return size == 0 ? .trailer : .chunk(remaining: size)
    case .chunkEnd: return .chunkSize
    case .trailer: return line.isEmpty ? .body : .trailer
    case .chunk, .body: return part
    }
  }

  /// Whether the line is a Transfer-Encoding whose last coding is `chunked`.
  private var announcesChunks: Bool {
    guard line.first == UInt8(ascii: "T") || line.first == UInt8(ascii: "t") else { return false }
    let field = String(decoding: line, as: UTF8.self).lowercased().filter { !$0.isWhitespace }
    return field.hasPrefix("transfer-encoding:") && (field.hasSuffix(":chunked") || field.hasSuffix(",chunked"))
  }
}
