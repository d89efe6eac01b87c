// Which signals end a drain.

import Base
import Supervision
import Testing

@Suite("Orders to stop")
struct StopOrdersTests {
  private static let (agent, guardian, shell): (Int32, Int32, Int32) = (11, 10, 2)

  private func kinds(_ signals: [(sender: Int32, after: Duration)]) -> [StopOrders.Kind] {
    var orders = StopOrders(own: Self.agent)
    return signals.map { orders.note(from: $0.sender, at: Instant(nanoseconds: 0) + $0.after) }
  }

  @Test func `a signal to both processes is one order`() {
    #expect(
      kinds([(Self.shell, .zero), (Self.guardian, .zero), (Self.guardian, .zero)]) == [.first, .echo, .repeated]
    )
  }

  @Test func `a later signal counts, whoever sends it`() {
    #expect(kinds([(Self.guardian, .zero), (Self.shell, StopOrders.echoTime)]) == [.first, .repeated])
  }

  @Test func `the loss of the guardian ends no drain`() {
    #expect(kinds([(Self.guardian, .zero), (Self.agent, StopOrders.echoTime)]) == [.first, .echo])
  }
}
