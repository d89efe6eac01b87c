// Endpoints of more than one etcd cluster: which of them a node deals with.

import Base
import Etcd
import Testing

@Suite("Survey of endpoints")
struct EndpointSurveyTests {
  private let old = StoreIdentity(cluster: 1, mark: 1)
  private let new = StoreIdentity(cluster: 2, mark: 2)
  private let start = Instant(nanoseconds: 0)

  @Test func `another cluster is passed over until the first has been silent for a lease`() {
    var survey = EndpointSurvey(span: .seconds(2))
    let verdicts: [Bool] = [
      survey.admit(old, at: 0, now: start), survey.admit(new, at: 1, now: start + .seconds(1)),
      survey.admit(new, at: 1, now: start + .seconds(2)),
    ]
    #expect(verdicts == [true, false, true])
    #expect(survey.chosen == new && !survey.isUnanimous)
  }

  @Test func `a cluster that has taken the place of the first at all endpoints is used at once`() {
    var survey = EndpointSurvey(span: .seconds(2))
    _ = survey.admit(old, at: 0, now: start)
    survey.note(old, at: 1, now: start)
    let verdicts: [Bool] = [survey.admit(new, at: 0, now: start), survey.admit(new, at: 1, now: start)]
    #expect(verdicts == [false, true])
    #expect(survey.isUnanimous)
  }
}
