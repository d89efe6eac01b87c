// Metrics in the text format that Prometheus reads (version 0.0.4). Each is defined once: its name, its words, and where its
// values come from.

/// A metric, and how its values are read from a source.
package struct Metric<Source>: Sendable {
  /// What Prometheus calls the type.
  package enum Kind: String, Sendable {
    case gauge
    /// Only grows, from 0 at the start of what is measured. Its name ends in `_total`.
    case counter
    case histogram
  }

  /// One series, or the series of one histogram.
  package struct Sample: Sendable {
    /// A value for each of the metric's labels.
    let labels: [String]
    let value: Value

    package init(_ labels: String..., value: Double) { (self.labels, self.value) = (labels, .number(value)) }
    package init(_ labels: String..., value: Bool) { self.init(labels, .number(value ? 1 : 0)) }
    package init(_ labels: String..., value: UInt64) { self.init(labels, .number(Double(value))) }
    package init(_ labels: String..., spans: Spans) { self.init(labels, .spans(spans)) }

    private init(_ labels: [String], _ value: Value) { (self.labels, self.value) = (labels, value) }
  }

  /// What a histogram has counted, in seconds.
  package struct Spans: Sendable {
    let count: UInt64
    let sum: Double
    /// In rising order, each with how many were no longer.
    let buckets: [(bound: Double, count: UInt64)]

    package init(count: UInt64, sum: Double, buckets: [(bound: Double, count: UInt64)]) {
      (self.count, self.sum, self.buckets) = (count, sum, buckets)
    }
  }

  enum Value: Sendable {
    case number(Double)
    case spans(Spans)
  }

  package let name: String
  package let kind: Kind
  /// What it is, in one sentence.
  package let help: String
  package let labels: [String]
  private let read: @Sendable (Source) -> [Sample]

  /// - Parameter read: Gives a sample for each series that there is now. A value that is not known has none.
  package init(
    _ name: String,
    _ kind: Kind,
    _ help: String,
    labels: [String] = [],
    read: @escaping @Sendable (Source) -> [Sample]
  ) {
    (self.name, self.kind, self.help, self.labels, self.read) = (name, kind, help, labels, read)
  }

  /// The lines of this metric; none while it has no series.
  ///
  /// - Parameter common: Labels that every series has, by their names.
  package func text(of source: Source, common: [(name: String, value: String)] = []) -> String {
    let samples = read(source)
    guard !samples.isEmpty else { return "" }
    var text = "# HELP \(name) \(Self.escaped(help))\n# TYPE \(name) \(kind.rawValue)\n"
    let shared: String = common.reduce(into: "") { Self.append(label: $1.name, $1.value, to: &$0) }
    for sample in samples {
      var list: String = shared
      for (label, value) in zip(labels, sample.labels) { Self.append(label: label, value, to: &list) }
      switch sample.value {
      case .number(let number): Self.append(series: name, list, number, to: &text)
      case .spans(let spans):
        let buckets: [(String, UInt64)] = spans.buckets.map { (Self.text(of: $0.bound), $0.count) }
        for (bound, count) in buckets + [("+Inf", spans.count)] {
          var bounded: String = list
          Self.append(label: "le", bound, to: &bounded)
          Self.append(series: "\(name)_bucket", bounded, Double(count), to: &text)
        }
        Self.append(series: "\(name)_sum", list, spans.sum, to: &text)
        Self.append(series: "\(name)_count", list, Double(spans.count), to: &text)
      }
    }
    return text
  }

  private static func append(label: String, _ value: String, to list: inout String) {
    if !list.isEmpty { list += "," }
    list += label
    list += "=\""
    list += escaped(value, quotes: true)
    list += "\""
  }

  private static func append(series name: String, _ labels: String, _ value: Double, to text: inout String) {
    text += name
    if !labels.isEmpty {
      text += "{"
      text += labels
      text += "}"
    }
    text += " \(Self.text(of: value))\n"
  }

  /// Whole numbers without a fraction, as far as each of them has a Double of its own.
  private static func text(of number: Double) -> String {
    number.magnitude < 0x1p53 && number == number.rounded() ? Int64(number).description : number.description
  }

  private static func escaped(_ text: String, quotes: Bool = false) -> String {
    guard
      text.utf8.contains(where: { $0 == UInt8(ascii: "\\") || $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\"") })
    else { return text }
    var escaped = ""
    for character in text.unicodeScalars {
      switch character {
      case "\\": escaped += "\\\\"
      case "\n": escaped += "\\n"
      case "\"" where quotes: escaped += "\\\""
      default: escaped.unicodeScalars.append(character)
      }
    }
    return escaped
  }
}
