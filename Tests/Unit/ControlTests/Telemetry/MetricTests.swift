// The text format of Prometheus.

import Testing

@testable import Control

@Suite("Metrics")
struct MetricTests {
  @Test func `a metric says what it is, and then each of its series`() {
    let metric = Metric<[String: Double]>("m_seconds", .gauge, "How \\ long\nit took.", labels: ["name"]) { values in
      values.sorted { $0.key < $1.key }.map { .init($0.key, value: $0.value) }
    }
    let values = ["a": 1.0, "b\"\\\n": 0.25, "c": -3e300, "d": .infinity]
    #expect(
      metric.text(of: values, common: [("cluster", "shop")]) == #"""
        # HELP m_seconds How \\ long\nit took.
        # TYPE m_seconds gauge
        m_seconds{cluster="shop",name="a"} 1
        m_seconds{cluster="shop",name="b\"\\\n"} 0.25
        m_seconds{cluster="shop",name="c"} -3e+300
        m_seconds{cluster="shop",name="d"} inf

        """#
    )
    #expect(metric.text(of: [:]).isEmpty)
  }

  @Test func `a histogram has its buckets, all, the sum and the count`() {
    let metric = Metric<Void>("m_seconds", .histogram, "It.") {
      [.init(spans: .init(count: 5, sum: 60.5, buckets: [(0.0001, 1), (0.0002, 4)]))]
    }
    #expect(
      metric.text(of: ()) == """
        # HELP m_seconds It.
        # TYPE m_seconds histogram
        m_seconds_bucket{le="0.0001"} 1
        m_seconds_bucket{le="0.0002"} 4
        m_seconds_bucket{le="+Inf"} 5
        m_seconds_sum 60.5
        m_seconds_count 5

        """
    )
  }
}
