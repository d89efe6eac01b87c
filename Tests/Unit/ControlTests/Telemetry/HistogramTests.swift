// Distributions of time spans.

import Testing

@testable import Control

@Suite("Histograms")
struct HistogramTests {
  @Test(
    "a span counts from the first bound that reaches it",
    arguments: [
      (Duration.seconds(-1), 0), (.zero, 0), (.microseconds(100), 0), (.nanoseconds(100_001), 1),
      (.microseconds(200), 1), (.nanoseconds(200_001), 2), (.milliseconds(150), 11), (.microseconds(100 << 17), 17),
      (.nanoseconds(100_000 << 17 + 1), 18), (.seconds(1_000_000_000), 18),
    ]
  )
  func buckets(span: Duration, first: Int) {
    var histogram = Histogram()
    histogram.note(span)
    #expect(histogram.cumulative.map(\.count) == (0..<Histogram.size).map { $0 < first ? 0 : 1 })
    #expect(histogram.count == 1 && histogram.sum == max(span, .zero))
  }

  @Test func `bounds double from 100 µs to 13 s, and counts add up`() {
    var histogram = Histogram()
    for span in [Duration.microseconds(50), .milliseconds(1), .milliseconds(1), .seconds(60)] { histogram.note(span) }
    let bounds = histogram.cumulative.map(\.bound)
    #expect(bounds.first == .microseconds(100) && bounds.last == .microseconds(13_107_200))
    #expect(zip(bounds, bounds.dropFirst()).allSatisfy { $0 * 2 == $1 })
    #expect(histogram.cumulative.map(\.count).prefix(5) == [1, 1, 1, 1, 3] && histogram.cumulative.last?.count == 3)
    #expect(histogram.count == 4 && histogram.sum == .microseconds(60_002_050))
  }
}
