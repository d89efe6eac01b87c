// Text from files and hosts on its way to a terminal.

/// The text with control characters written as escapes.
func printable(_ text: some StringProtocol) -> String {
  text.unicodeScalars.map { (scalar: Unicode.Scalar) -> String in
    let isControl: Bool = [.control, .format].contains(scalar.properties.generalCategory) && scalar != "\t"
    return isControl ? "\\u{\(String(scalar.value, radix: 16))}" : String(scalar)
  }.joined()
}

/// The first lines of what a program has printed, without empty ones.
func printableLines(_ output: [UInt8]) -> [String] {
  output.split(separator: UInt8(ascii: "\n")).prefix(200).map {
    printable(String(decoding: $0.prefix(2000), as: UTF8.self))
  }
}

/// "alpha", "alpha and beta", "alpha, beta and gamma".
func listed(_ names: some Sequence<String>) -> String {
  let sorted: [String] = names.sorted()
  guard let last = sorted.last, sorted.count > 1 else { return sorted.first ?? "no node" }
  return sorted.dropLast().joined(separator: ", ") + " and " + last
}
