/// A value together with where it stands.
struct Located<Value> {
  var value: Value
  var position: SourcePosition
}
