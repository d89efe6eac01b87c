// Times as the page shows them.

import Control

/// A span that changes seldom, so that the page stays quiet: `40 s`, `3 min`, `5 h`, `12 d`.
func coarse(_ span: Duration) -> String {
  let seconds: Int64 = max(span.components.seconds, 0)
  return switch seconds {
  case ..<120: "\(seconds) s"
  case ..<7_200: "\(seconds / 60) min"
  case ..<172_800: "\(seconds / 3_600) h"
  default: "\(seconds / 86_400) d"
  }
}

/// Day and time of day, in UTC.
func timeElement(_ time: Timestamp) -> HTML {
  let text: String = "\(time)"
  return "<time datetime=\"\(text)\">\(text.prefix(10)) <b>\(text.dropFirst(11).prefix(8))</b></time>"
}
