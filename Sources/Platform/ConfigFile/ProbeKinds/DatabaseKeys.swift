// The keys that `postgres` and `mysql` have in common.

import Base
import Health
import Protocols

/// How a probe logs in to a database, and which role it expects there.
struct DatabaseKeys {
  static let all: [String] = ["password-file", "role", "hold", "tls"] + TLSKeys.all

  let passwordFile: String?
  let role: DatabaseRole?
  let isHeld: Bool
  let tls: TLSSettings?

  init(_ map: MappingReader, target: Target?) {
    passwordFile = map.optional("password-file", .absolutePath)
    role = map.optional("role", Reader<DatabaseRole>.word)
    isHeld = map.optional("hold", .bool) ?? true
    tls = Self.tls(map, target: target)
  }

  /// Nil without `tls: true`.
  static func tls(_ map: MappingReader, target: Target?) -> TLSSettings? {
    let speaksTLS: Bool = map.optional("tls", .bool) ?? false
    if !speaksTLS { map.reject(TLSKeys.all, because: "only a probe with TLS has it", "add `tls: true`") }
    if speaksTLS, target?.isLocal == true {
      map.reject(["tls"], because: "a database's Unix socket has no TLS", "remove it, or use an address and a port")
    }
    return speaksTLS ? TLSKeys.read(map, host: "", isLocal: false) : nil
  }
}
