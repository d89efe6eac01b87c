// When `baton check` expects the audit log to be flooded.

import Testing
import baton

@Suite("Audit check")
struct AuditCheckTests {
  private func cause(_ check: AuditCheck, needsIPv6: Bool = false, etcd: Duration? = nil) -> String? {
    check.cause(needsIPv6: needsIPv6, lease: .seconds(2), etcdLease: etcd)
  }

  @Test func `only what keeps packets from renewing is a cause`() {
    var check = AuditCheck(rules: "-D\n", isLoopbackUp: true, hasLoopbackIPv6: false)
    #expect(cause(check, etcd: .seconds(2)) == nil)
    #expect(cause(check, etcd: .seconds(1))?.contains("etcd") == true)
    #expect(cause(check, needsIPv6: true) == "IPv6 is disabled on `lo`")
    check.isLoopbackUp = false
    #expect(cause(check) == "`lo` is down")
  }

  @Test(arguments: ["", "# "])
  func `an exclusion ends the warning, unless it is commented out`(prefix: String) {
    let rule: String = "-a never,exclude -F msgtype=NETFILTER_CFG -F exe=/usr/sbin/batond\n"
    let check = AuditCheck(rules: "-D\n" + prefix + rule, isLoopbackUp: false, hasLoopbackIPv6: true)
    #expect((cause(check) == nil) == prefix.isEmpty)
  }
}
