// From libyaml's events to a tree of nodes, with aliases and merge keys resolved. Tags, several documents and keys that
// are not text are refused with their place. Depth is bounded, so a hostile file cannot exhaust the stack.

import Base
import CYAML

struct YAMLComposer: ~Copyable {
  /// How deep lists and mappings may nest; a Baton configuration needs 6.
  static let maximumDepth = 16

  /// libyaml compares each `%TAG` directive with all earlier ones before it yields an event.
  static let maximumDirectives: Int = 100

  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private let input: UnsafeBufferPointer<UInt8>
  private let diagnostics: DiagnosticCollector
  /// Whether U+FFFD stands for bytes that were not valid, which only comments may have.
  private let isRepaired: Bool
  private var anchors = YAMLAnchors()
  /// The last quoted text that went over several lines: where a closing quote is missing, it swallows what follows up
  /// to the next quote, and only there the text stops being YAML.
  private var swallowed: (start: SourcePosition, end: SourcePosition)?

  /// The document's root; nil when there is none, or when the text is not YAML, which has been reported then.
  static func compose(_ bytes: [UInt8], isRepaired: Bool, _ diagnostics: DiagnosticCollector) -> YAMLNode? {
    bytes.withUnsafeBufferPointer { input -> YAMLNode? in
      var composer = YAMLComposer(input: input, isRepaired: isRepaired, diagnostics: diagnostics)
      do throws(YAMLSyntaxError) {
        return try composer?.document()
      } catch {
        diagnostics.syntaxError(at: error.position, error.message, error.suggestion)
        return nil
      }
    }
  }

  private init?(input: UnsafeBufferPointer<UInt8>, isRepaired: Bool, diagnostics: DiagnosticCollector) {
    // libyaml keeps a pointer to its parser, so the parser needs an address of its own.
    let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    guard yaml_parser_initialize(parser) == 1 else {
      parser.deallocate()
      diagnostics.error(at: .wholeFile, "out of memory while reading YAML")
      return nil
    }
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(parser, input.baseAddress, input.count)
    self.parser = parser
    self.input = input
    self.isRepaired = isRepaired
    self.diagnostics = diagnostics
  }

  deinit {
    yaml_parser_delete(parser)
    parser.deallocate()
  }

  private mutating func document() throws(YAMLSyntaxError) -> YAMLNode? {
    try checkDirectives()
    _ = try next()  // The start of the stream.
    guard case .documentStart = try next().kind else { return nil }
    let root: YAMLNode = try subtree(after: next(), depth: 1).node
    _ = try next()  // The end of the document.
    let following = try next()
    if case .documentStart = following.kind {
      throw YAMLSyntaxError(
        position: following.position,
        message: "a second YAML document begins here; a configuration is one document",
        suggestion: "remove the `---` and what does not belong to this cluster"
      )
    }
    return root
  }

  private mutating func subtree(after event: Event, depth: Int) throws(YAMLSyntaxError) -> YAMLAnchors.Subtree {
    if let tag = event.tag {
      diagnostics.error(at: event.position, "the YAML tag \(quoted(tag)) is not supported", "remove it")
    }
    guard let anchor = event.anchor else { return try value(after: event, depth: depth) }
    let start: YAMLAnchors.Size = anchors.size
    anchors.open(anchor)
    let subtree: YAMLAnchors.Subtree = try value(after: event, depth: depth)
    anchors.close(anchor, subtree, since: start)
    return subtree
  }

  private mutating func value(after event: Event, depth: Int) throws(YAMLSyntaxError) -> YAMLAnchors.Subtree {
    var (content, height, bytes): (YAMLNode.Content, Int, Int) = (.unusable, 0, 0)
    switch event.kind {
    case .alias(let name):
      let target: YAMLAnchors.Subtree = try anchors.resolve(name, at: event.position)
      try checkDepth(depth + target.height - 1, event)
      return target
    case .scalar(let text, let isPlain):
      if isRepaired, text.unicodeScalars.contains("\u{fffd}") {
        throw YAMLSyntaxError(invalidBytesFrom: event.position, input: input)
      }
      (content, bytes) = (text.isEmpty && isPlain ? .empty : .scalar(text), text.utf8.count)
    case .sequenceStart:
      try checkDepth(depth, event)
      (content, height) = try sequence(depth: depth)
    case .mappingStart:
      try checkDepth(depth, event)
      (content, height) = try mapping(depth: depth)
    case .documentStart, .end: break
    }
    try anchors.charge(YAMLAnchors.Size(values: 1, bytes: bytes), at: event.position)
    return YAMLAnchors.Subtree(node: YAMLNode(content: content, position: event.position), height: height)
  }

  private mutating func sequence(depth: Int) throws(YAMLSyntaxError) -> (YAMLNode.Content, Int) {
    var items: [YAMLNode] = []
    var height: Int = 0
    while true {
      let event: Event = try next()
      if case .end = event.kind { return (.sequence(items), height + 1) }
      let item: YAMLAnchors.Subtree = try subtree(after: event, depth: depth + 1)
      items.append(item.node)
      height = max(height, item.height)
    }
  }

  private mutating func mapping(depth: Int) throws(YAMLSyntaxError) -> (YAMLNode.Content, Int) {
    var mapping = YAMLMapping(diagnostics: diagnostics)
    var height: Int = 0
    while true {
      let event: Event = try next()
      if case .end = event.kind { return (.mapping(mapping.entries), height + 1) }
      let key: YAMLNode = try subtree(after: event, depth: depth + 1).node
      let anchorsBefore: Int = anchors.count
      if case .scalar("<<", isPlain: true) = event.kind {
        // Merged entries end up in this mapping, not below it, so a chain of merges does not count as nesting.
        let value: YAMLAnchors.Subtree = try subtree(after: next(), depth: depth + 1)
        mapping.merge(value.node, at: key.position)
        height = max(height, value.height - 1)
        continue
      }
      let value: YAMLAnchors.Subtree = try subtree(after: next(), depth: depth + 1)
      let definesAnchor: Bool = anchors.count > anchorsBefore
      // As in Compose files, a top-level `x-` key holds templates. Without an anchor it would be a setting that is ignored.
      if depth == 1, definesAnchor, case .scalar(let name) = key.content, name.hasPrefix("x-") { continue }
      mapping.add(key: key, value: value.node, definesAnchor: definesAnchor)
      height = max(height, value.height)
    }
  }

  private func checkDirectives() throws(YAMLSyntaxError) {
    var (count, offset): (Int, Int) = (0, 0)
    while offset < input.count {
      // A line break of Unicode ends in a byte above 0x7f.
      if input[offset] == UInt8(ascii: "%"), offset == 0 || input[offset - 1] == 0x0a || input[offset - 1] > 0x7f,
        input[offset...].starts(with: "%TAG".utf8)
      {
        count += 1
      }
      guard count <= Self.maximumDirectives else {
        throw YAMLSyntaxError(
          position: SourcePosition(ofByte: offset, in: input),
          message: "more than \(Self.maximumDirectives) `%TAG` directives, and YAML tags are not supported",
          suggestion: "remove them"
        )
      }
      offset += 1
    }
  }

  private func checkDepth(_ depth: Int, _ event: Event) throws(YAMLSyntaxError) {
    guard depth <= Self.maximumDepth else {
      throw YAMLSyntaxError(
        position: event.position,
        message: "nested more than \(Self.maximumDepth) levels deep",
        suggestion: "a configuration needs no more than 6: is a bracket missing its partner?"
      )
    }
  }

  private mutating func next() throws(YAMLSyntaxError) -> Event {
    var raw = yaml_event_t()
    guard yaml_parser_parse(parser, &raw) == 1 else {
      let error = YAMLSyntaxError(parser.pointee, input: input)
      guard let swallowed, swallowed.end.line == error.position.line else { throw error }
      throw YAMLSyntaxError(unclosedQuoteAt: swallowed.start, endedAt: swallowed.end)
    }
    defer { yaml_event_delete(&raw) }
    if raw.type == YAML_SCALAR_EVENT, raw.start_mark.line < raw.end_mark.line,
      [YAML_SINGLE_QUOTED_SCALAR_STYLE, YAML_DOUBLE_QUOTED_SCALAR_STYLE].contains(raw.data.scalar.style)
    {
      swallowed = (SourcePosition(raw.start_mark), SourcePosition(raw.end_mark))
    }
    return Event(raw)
  }
}

/// One of libyaml's events, copied into values.
private struct Event {
  enum Kind {
    case documentStart
    case scalar(String, isPlain: Bool)
    case sequenceStart
    case mappingStart
    case alias(String)
    /// The end of a list, mapping, document or stream: the nesting says which.
    case end
  }

  let kind: Kind
  let position: SourcePosition
  var anchor: String?
  var tag: String?

  init(_ raw: yaml_event_t) {
    position = SourcePosition(raw.start_mark)
    switch raw.type {
    case YAML_DOCUMENT_START_EVENT: kind = .documentStart
    case YAML_SCALAR_EVENT:
      let scalar = raw.data.scalar
      let text = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
      kind = .scalar(
        String(decoding: text, as: UTF8.self),
        isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE
      )
      (anchor, tag) = (Self.text(scalar.anchor), Self.text(scalar.tag))
    case YAML_SEQUENCE_START_EVENT:
      kind = .sequenceStart
      (anchor, tag) = (Self.text(raw.data.sequence_start.anchor), Self.text(raw.data.sequence_start.tag))
    case YAML_MAPPING_START_EVENT:
      kind = .mappingStart
      (anchor, tag) = (Self.text(raw.data.mapping_start.anchor), Self.text(raw.data.mapping_start.tag))
    case YAML_ALIAS_EVENT: kind = .alias(Self.text(raw.data.alias.anchor) ?? "")
    default: kind = .end
    }
  }

  private static func text(_ pointer: UnsafeMutablePointer<yaml_char_t>?) -> String? {
    pointer.map { String(cString: $0) }
  }
}

extension SourcePosition {
  /// A place as libyaml counts, from 0.
  init(_ mark: yaml_mark_t) {
    self.init(line: mark.line + 1, column: mark.column + 1)
  }
}
