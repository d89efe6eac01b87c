/// Why bytes are no recording.
package enum RecordingError: Error, Hashable, CustomStringConvertible {
  case damaged(String)
  /// Another version of this software has made it, whose state has other parts.
  case version(String)

  package var description: String {
    switch self {
    case .damaged(let what): "it is damaged: \(what)"
    case .version(let version): "it was made by version \(version), and only that one can read it"
    }
  }
}
