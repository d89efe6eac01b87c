import Base
import Settings
import Testing

@Test func `each setting of a delivery is in the fingerprint`() {
  check(
    Delivery.Link(),
    [
      "announcement": { $0.announcement.count = 3 }, "virtualMAC": { $0.virtualMAC = .router(51) },
      "onConflict": { $0.onConflict = .yield }, "isDirectReturn": { $0.isDirectReturn = true },
      "drain": { $0.drain = .seconds(30) }, "defaultDrain": { $0.defaultDrain = .off },
    ],
    { $0.groups[0].delivery = .link($1) }
  )
  check(
    Delivery.Cloud(),
    [
      "announcement": { $0.announcement.count = 3 }, "isDirectReturn": { $0.isDirectReturn = true },
      "provider": { $0.provider = .init(arguments: []) }, "healthPort": { $0.healthPort = 62500 },
    ],
    { $0.groups[0].delivery = .cloud($1) }
  )
  let deliveries: [Delivery] = [
    .link(.init()), .routed(.init(), overlap: nil), .routed(.init(), overlap: .seconds(1)), .anycast(nil, overlap: nil),
    .anycast(.init(), overlap: nil), .anycast(.init(), overlap: .seconds(1)),
  ]
  let fingerprints = deliveries.map { delivery in
    var cluster = settings()
    cluster.groups[0].delivery = delivery
    return cluster.fingerprint
  }
  #expect(Set(fingerprints).count == deliveries.count)
}
