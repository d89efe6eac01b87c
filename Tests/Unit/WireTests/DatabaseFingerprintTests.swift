import Health
import Protocols
import Testing

@Suite("Fingerprint of database probes")
struct DatabaseFingerprintTests {
  @Test("each field changes it")
  func fields() {
    check(
      PostgresProbe(target: .socket(path: "/a")),
      ProbeSpecification.Kind.postgres,
      [
        "target": { $0.target = .socket(path: "/b") }, "user": { $0.user = "baton" },
        "database": { $0.database = "shop" },
        "passwordFile": { $0.passwordFile = "/p" }, "tls": { $0.tls = TLSSettings(serverName: nil) },
        "role": { $0.role = .primary }, "isHeld": { $0.isHeld = false },
      ]
    )
    check(
      MySQLProbe(target: .socket(path: "/a")),
      ProbeSpecification.Kind.mysql,
      [
        "target": { $0.target = .socket(path: "/b") }, "user": { $0.user = "baton" }, "galera": { $0.galera = .synced },
        "passwordFile": { $0.passwordFile = "/p" }, "tls": { $0.tls = TLSSettings(serverName: nil) },
        "role": { $0.role = .primary }, "isHeld": { $0.isHeld = false },
      ]
    )
  }
}
