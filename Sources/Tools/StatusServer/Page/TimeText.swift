// Times as the page shows them.

import Control

/// Day and time of day, in UTC.
func timeElement(_ time: Timestamp) -> HTML {
  let text: String = "\(time)"
  return "<time datetime=\"\(text)\">\(text.prefix(10)) <b>\(text.dropFirst(11).prefix(8))</b></time>"
}
