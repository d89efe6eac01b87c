// The form in which Baton's own clients ask for an answer: the same object as the bytes of a `Tree`, in base64. Reading
// the JSON of a thousand groups would take longer than everything else that a command does.

import Base
import FoundationEssentials
import Trees

/// A line with a packed answer. Any other answer reads as one without `packed`.
struct PackedLine: Codable {
  private let version: Int
  private let packed: String?

  init(_ value: some Encodable) throws(ProtocolError) {
    var writer = TreeWriter()
    do {
      writer.write(try Tree(of: value))
    } catch {
      throw .unencodable("\(error)")
    }
    version = ControlProtocol.version
    packed = Data(writer.bytes).base64EncodedString()
  }

  /// Reads an answer in either form.
  static func decode<Value: Decodable>(_ type: Value.Type, from line: [UInt8], hidingOutput: Bool) throws(ProtocolError)
    -> Value
  {
    let outer: PackedLine = try JSONLine.decode(PackedLine.self, from: line)
    guard outer.version == ControlProtocol.version else { throw .unsupportedVersion(outer.version) }
    guard let packed: String = outer.packed else {
      return try JSONLine.decode(type, from: hidingOutput ? ProgramOutput.removed(fromJSON: line) : line)
    }
    guard let bytes = Data(base64Encoded: packed) else { throw .malformed("expected base64 in \"packed\"") }
    var reader = TreeReader(ArraySlice(bytes)) { hidingOutput ? ProgramOutput.removed(from: $0) : $0 }
    do {
      let tree: Tree = try reader.tree()
      // The readers of reports convert numbers to integers, which would trap.
      guard tree.hasJSONForm else { throw TreeError.damaged("a number is not finite") }
      return try tree.value(as: type)
    } catch {
      throw .malformed("\"packed\" cannot be read: \(error)")
    }
  }
}
