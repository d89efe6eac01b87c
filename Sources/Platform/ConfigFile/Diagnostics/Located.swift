/// A value with its position in the file.
struct Located<Value> {
  var value: Value
  var position: SourcePosition
}

extension Located: Equatable where Value: Equatable {}
extension Located: Sendable where Value: Sendable {}
