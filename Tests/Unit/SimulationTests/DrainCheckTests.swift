// The checks of drains must be able to fail: each history passes with sound hosts, and not with one defect.

import Simulation
import Testing

@Suite("Checks of drains")
struct DrainCheckTests {
  private func violation(with defect: String, then rest: String = "") throws -> Violation? {
    let start: String = "drain 3s\npreempt off\n\(defect)\nstart a\nstart b\nadvance 1s\n"
    return try Scenario(parsing: start + "connect web 60s\nhandover a web\nadvance 100ms\n" + rest).run().violation
  }

  @Test("sound hosts pass")
  func sound() throws { #expect(try violation(with: "", then: "handover b web\nadvance 4s") == nil) }

  @Test("a draining host that answers ARP is noticed")
  func answers() throws {
    let violation: Violation = try #require(try violation(with: "drain-fault a answer"))
    #expect(["Promotion", "I2"].contains(violation.check))
  }

  @Test("a connection whose packets reach the successor is noticed")
  func secondHost() throws {
    let violation: Violation? = try violation(with: "drain-fault b ignore")
    #expect(violation?.text == "the packets of connection 1 to web on a reach b")
  }

  @Test("frames that go back to where they came from are noticed")
  func loop() throws {
    let defect: String = "drain-fault a bounce\ndrain-fault b bounce"
    #expect(try violation(with: defect, then: "handover b web\nadvance 100ms")?.check == "Loop")
  }

  @Test("a drain that lasts too long is noticed")
  func length() throws {
    #expect(try violation(with: "", then: "advance 5s") == nil)
    #expect(try violation(with: "clock a -250000ppm\nclock b -250000ppm", then: "advance 5s")?.check == "Drain")
  }
}
