// keepalived lets a check run for longer than its interval, and Baton does not. Cutting the timeout would fail a slow
// service that passed before, so the interval grows.

import Base

/// When a probe asks, and how long it waits.
struct ProbeTiming {
  let interval: Duration
  /// The interval while the verdict changes; nil where that makes no difference.
  let retryInterval: Duration?
  let timeout: Duration

  static let advice: String = "if the service always answers sooner, lower `timeout` and `interval` together"

  private var limit: Duration { min(max(timeout, .milliseconds(1)), .seconds(3600)) }

  var settings: [Setting] {
    let longest: Duration = max(interval, limit)
    var settings: [Setting] = [Setting("interval", .text(DurationText.format(longest)))]
    if let retryInterval, retryInterval < longest {
      settings.append(Setting("fast-interval", .text(DurationText.format(retryInterval))))
    }
    return settings + [Setting("timeout", .text(DurationText.format(limit)))]
  }

  /// What is not as in keepalived; nil for nothing.
  var difference: String? {
    guard limit > interval else { return nil }
    return "keeps its timeout of \(DurationText.format(limit)), and so runs only that often, not every "
      + "\(DurationText.format(interval)): a first failure is noticed up to \(DurationText.format(limit - interval)) later"
  }
}
