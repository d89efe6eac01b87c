// Input from other processes of this host. The helper has rights that its clients lack, and the agent has rights that
// the prober lacks: neither may rely on the other side.

import BGP
import Base
import Cloud
import Election
import Health
import NIOCore
import NIOEmbedded
import Probes
import Speaker
import System

enum OtherProcesses {
  /// Promises that a request is written as something that reads the same, and that the kernel would read each of its words
  /// as far as the helper has checked it.
  static func feed(helperRequest bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let request = HelperRequest(bytes) else { return false }
    try promise(request, readsBackAs: HelperRequest(request.bytes))
    let words: [String] =
      switch request {
      case .open(let path), .look(let path), .connect(let path), .share(let path, _): [path]
      case .run(let arguments, let user, let variables): arguments + [user] + variables
      case .test(let arguments, let user): arguments + [user]
      case .prober, .speaker, .raise, .leave, .ping: []
      }
    try promise(words.allSatisfy { !$0.utf8.contains(0) }, "a zero byte in \(words)")
    if case .run(let arguments, _, _) = request { try promise(!arguments.isEmpty, "a run without a program") }
    return true
  }

  /// The first byte chooses the portions in which the stream arrives; with its highest bit the rest is one message,
  /// whose length is put in. Promises that the portions make no difference, that no reader waits for a message that is
  /// too long, that each is written as something that reads the same, and that a node survives it.
  static func feed(prober bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let first = bytes.first else { return false }
    let length: [UInt8] = first < 0x80 ? [] : UInt32(bytes.count - 1).bigEndianBytes
    let stream: [UInt8] = length + bytes.dropFirst()
    let portion = Int(first & 0x7f) + 1
    let whole = try messages(in: stream[...], portion: stream.count)
    let cut = try messages(in: stream[...], portion: portion)
    try promise(cut == whole, "\(whole.count) messages became \(cut.count) in portions of \(portion)")
    guard !whole.isEmpty else { return false }
    var stage = Stage()
    stage.handle(.start)
    for message in whole {
      var expected = message
      if case .result(let number, let result) = message {
        var history = ProbeHistory()
        history.note(result.outcome)
        stage.handle(.probe(group: stage.node.groups[1].id, name: "tcp", result: result))
        try stage.pass(.milliseconds(100))
        // A plain success travels in whole nanoseconds.
        if case .passed(let span) = result.outcome, result == ProbeResult(outcome: result.outcome) {
          expected = .result(number, ProbeResult(outcome: .passed(.nanoseconds(span.nanoseconds))))
        }
      }
      if case .arbiterNews(let news) = message { stage.handle(.arbiter(news)) }
      var written = ByteBuffer()
      try? message.write(into: &written)
      try promise(expected, readsBackAs: try? ProberMessage(&written))
    }
    return true
  }

  /// Promises that a report is written as something that reads the same, and that its words can do no harm in a log.
  static func feed(speaker bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard !bytes.isEmpty, let report = SpeakerReport(bytes) else { return false }
    try promise(report, readsBackAs: SpeakerReport(report.bytes))
    guard case .sessions(let all) = report else { return true }
    for text in all.compactMap(\.lastError?.description) + all.flatMap(\.withheld).map(\.description) {
      try promise(text.unicodeScalars.allSatisfy { $0.properties.generalCategory != .control }, text.debugDescription)
    }
    return true
  }

  private static func messages(in stream: ArraySlice<UInt8>, portion: Int) throws(BrokenPromise) -> [ProberMessage] {
    var messages: [ProberMessage] = []
    var ends = 0
    let channel = try EmbeddedChannel.connected { pipeline in
      let handler = ProberStream(on: pipeline.eventLoop, take: { messages.append($0) }, ended: { ends += 1 })
      try pipeline.addHandler(handler)
    }
    channel.receive(stream, portion: portion)
    let wasOpen = channel.isActive
    channel.end()
    let announced = ByteBuffer(bytes: stream).getInteger(at: 0, as: UInt32.self) ?? 0
    try promise(!wasOpen || announced <= ProberStream.largestMessage, "\(announced) bytes are waited for")
    try promise(ends == 1, "the stream ended \(ends) times")
    return messages
  }

  /// The first byte chooses the portions in which a program writes. Promises that they make no difference, that little is
  /// kept, and that what is shown are lines.
  static func feed(output bytes: [UInt8]) throws(BrokenPromise) -> Bool {
    guard let first = bytes.first else { return false }
    var (whole, cut) = (Excerpt(), Excerpt())
    whole.append(bytes.dropFirst())
    for part in bytes.dropFirst().portions(of: Int(first) + 1) { cut.append(part) }
    try promise(whole == cut, "\(whole) became \(cut) in portions of \(Int(first) + 1)")
    try promise(whole.end.count <= Excerpt.capacity, "\(whole.end.count) bytes are kept")
    for line in whole.lastLines(8) + [whole.firstLine ?? ""] { try promise(isOneLine: line) }
    let (answer, note): (String?, BatchNote?) = BatchNote.split(whole.firstLine)
    try promise((note?.rest ?? .zero) <= .seconds(ProviderAnswer.longestWait), "too long a rest")
    for status in [0, 75, Int32(first)] {
      switch ProviderAnswer(to: .locate, status: status, output: answer, error: nil) {
      case .done: throw BrokenPromise("`locate` has succeeded without a view")
      case .located(let view): try promise(isOneLine: view.holder ?? "")
      case .failed(let failure):
        try promise(isOneLine: failure.cause)
        try promise(failure.retryAfter <= .seconds(ProviderAnswer.longestWait), "a pause of \(failure.retryAfter)")
      }
    }
    // No output is refused. Understood is what was text.
    return whole.firstLine != nil && String(validating: bytes.dropFirst(), as: UTF8.self) != nil
  }
}
