// The contract: exit status and first lines.

import Cloud
import Settings
import Testing

@Suite struct ProviderAnswerTests {
  private func failure(_ status: Int32, _ output: String? = nil, _ error: String? = nil) -> ProviderFailure? {
    guard case .failed(let failure) = ProviderAnswer(to: .locate, status: status, output: output, error: error) else {
      return nil
    }
    return failure
  }

  @Test(arguments: [
    ("here", CloudView.here), ("nowhere", .nowhere), ("elsewhere", .elsewhere(nil)),
    ("elsewhere i-1 in zone b", .elsewhere("i-1 in zone b")),
  ])
  func `locate has three answers`(line: String, view: CloudView) {
    #expect(ProviderAnswer(to: .locate, status: 0, output: line, error: "a warning") == .located(view))
  }

  @Test(arguments: [nil, "HERE", "here and there", "{}"] as [String?])
  func `any other line is no verdict`(line: String?) { #expect(failure(0, line)?.kind == .failed) }

  @Test func `the exit status says what kind of failure it is, and standard error why`() {
    let kinds: [ProviderFailure.Kind?] = [75, 77, 69, 1].map { failure($0, "here")?.kind }
    #expect(kinds == [.throttled, .denied, .unreachable, .failed])
    #expect(failure(77, nil, "AuthFailure")?.cause == "exited with status 77: AuthFailure")
    #expect(failure(3)?.cause == "exited with status 3")
    #expect(ProviderAnswer(to: .move, status: 0, output: "elsewhere", error: nil) == .done)
  }

  @Test(arguments: [0, 1, 69, 75, 77] as [Int32])
  func `a cause quotes the provider only after its exit status`(status: Int32) {
    #expect(failure(status, "hunter2", "hunter2")?.cause.hasPrefix("exited with status \(status): ") == true)
  }

  @Test(arguments: [("retry-after 7", 7), ("retry-after 99999", 3600), ("retry-after -1", 0), ("wait 7", 0)])
  func `retry-after is bounded`(line: String, seconds: Int) {
    #expect(failure(75, line)?.retryAfter == .seconds(seconds))
  }
}
