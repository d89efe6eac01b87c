// An agent that dies as a master and resumes by itself costs no move, and does not count towards a crash loop.

import Base

/// Counts the deaths of a master's agent that another host has answered with a takeover.
struct Deaths {
  private var undecided: Set<GroupOnHost> = []
  private var times: [GroupOnHost: [Int64]] = [:]

  /// An agent that hung before its death may have a successor already.
  mutating func note(at place: GroupOnHost, hasSuccessor: Bool, now: Int64) {
    if hasSuccessor { times[place, default: []].append(now) } else { undecided.insert(place) }
  }

  mutating func noteMaster(_ master: GroupOnHost, now: Int64) {
    for place in undecided where place.group == master.group {
      undecided.remove(place)
      if place != master { times[place, default: []].append(now) }
    }
  }

  func isLooping(_ place: GroupOnHost, now: Int64) -> Bool {
    times[place, default: []].count { now - $0 < Duration.seconds(300).nanoseconds } >= 2
  }
}
