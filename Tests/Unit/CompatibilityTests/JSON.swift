// JSON without a type of Baton's, which would leave out in silence what it does not know.

import Foundation

/// Any JSON.
indirect enum JSON: Decodable {
  case object([String: JSON])
  case list([JSON])
  /// As text, so that no digit of a large number is lost.
  case plain(String)

  init(text: String) throws { self = try JSONDecoder().decode(JSON.self, from: Data(text.utf8)) }

  init(encoding value: some Encodable) throws {
    self = try JSONDecoder().decode(JSON.self, from: JSONEncoder().encode(value))
  }

  init(from decoder: any Decoder) throws {
    let value = try decoder.singleValueContainer()
    if value.decodeNil() {
      self = .plain("null")
    } else if let text = try? value.decode(String.self) {
      self = .plain("\"\(text)\"")
    } else if let truth = try? value.decode(Bool.self) {
      self = .plain("\(truth)")
    } else if let number = try? value.decode(UInt64.self) {
      self = .plain("\(number)")
    } else if let number = try? value.decode(Double.self) {
      self = .plain("\(number)")
    } else if let list = try? value.decode([JSON].self) {
      self = .list(list)
    } else {
      self = .object(try value.decode([String: JSON].self))
    }
  }

  /// Each value with its place, such as `.drains[0].group = "web"`.
  func values(at place: String = "") -> [String] {
    switch self {
    case .object(let members): members.flatMap { $1.values(at: "\(place).\($0)") }
    case .list(let elements): elements.enumerated().flatMap { $1.values(at: "\(place)[\($0)]") }
    case .plain(let text): ["\(place) = \(text)"]
    }
  }
}

/// The values of a text that are lost or changed in what was read from it. That may have more.
func losses(of text: String, in read: some Encodable) throws -> [String] {
  Set(try JSON(text: text).values()).subtracting(try JSON(encoding: read).values()).sorted()
}
