// `tcp: ADDRESS:PORT`: a handshake, and perhaps some text for a text.

import Base
import Health

extension ProbeKind {
  static var tcp: ProbeKind {
    ProbeKind(key: "tcp", options: ExchangeKeys.all + ["hold"], example: "tcp: 127.0.0.1:5432") { map in
      let target = map.optional("tcp", .target(usualPort: 5432))
      let exchange = ExchangeKeys.read(map)
      for key in ["expect-lacks", "expect-lacks-match"] {
        guard let position = map.keyPosition(key), !map.has("expect"), !map.has("expect-matches") else { continue }
        map.subject.diagnostics.error(
          at: position,
          "\(quoted(key)) alone in \(map.subject.name): the end of the answer cannot be recognised",
          "add `expect` or `expect-matches` to say what a good answer contains; it is read up to there"
        )
      }
      let isHeld = map.optional("hold", .bool) ?? false
      return target.map { .tcp(TCPProbe(target: $0, exchange: exchange, isHeld: isHeld)) }
    }
  }
}
