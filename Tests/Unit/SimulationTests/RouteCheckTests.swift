// The check of routes must be able to fail.

import Simulation
import Testing

@Suite("Check of routes")
struct RouteCheckTests {
  @Test("a master that does not know the term of a dead one's route is noticed")
  func staleRoute() throws {
    let text: String = "bgp on\nstart a\nadvance 1s\npoweroff a\nstart b\nadvance 1s"
    #expect(
      try Scenario(parsing: text).run().violation?.text
        == "b answers for 10.2.0.10/32 on lo, and the route does not follow"
    )
  }
}
