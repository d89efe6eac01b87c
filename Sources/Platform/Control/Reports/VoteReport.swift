// The voters of a group that needs a quorum. Part of StatusReport's schema.

/// How a group's voters stand, as the reporting node knows it.
package struct VoteReport: Codable, Hashable, Sendable {
  /// What a voter has said to the reporting node.
  package enum Answer: String, LenientWord {
    /// It has promised the group to the reporting node.
    case granted
    /// It has promised the group to another node, or to none.
    case withheld
    /// It does not know yet that it is asked.
    case unaware
    /// It is not heard.
    case silent

    package static var standIn: Answer { .withheld }
  }

  /// Another node, as a voter.
  package struct Voter: Codable, Hashable, Sendable {
    package var node: String
    package var answer: Answer
    /// For how long a promise counts from now on, unless it is renewed; nil where there is none.
    @Nullable package var remainingMilliseconds: Double?
    /// The voters with which it has no contact, by its own report; nil if there are none, or it does not say.
    @Nullable package var unreached: [String]? = nil
    /// Whether it does not reach the arbiter; nil if it does not say.
    @Nullable package var lacksArbiter: Bool? = nil

    package init(node: String, answer: Answer, remainingMilliseconds: Double? = nil) {
      self.node = node
      self.answer = answer
      self.remainingMilliseconds = remainingMilliseconds
    }
  }

  /// An arbiter outside of the cluster, and what it has said to the reporting node.
  package struct Arbiter: Codable, Hashable, Sendable {
    package enum Answer: String, LenientWord {
      /// The nodes decide without it.
      case notAsked
      /// It has not answered yet.
      case awaited
      case granted
      /// Another node has its vote.
      case withheld

      package static var standIn: Answer { .awaited }
    }

    package var answer: Answer
    /// The node that has its vote; nil when that is this one, or no node is known to have it.
    @Nullable package var holder: String?
    /// For how long its vote counts from now on, unless it is renewed; nil without one.
    @Nullable package var remainingMilliseconds: Double?
    /// The member of it that is asked; nil before any was.
    @Nullable package var endpoint: String?
    /// How long its last answer took.
    @Nullable package var latencyMicroseconds: Int64?
    /// Why it does not answer; nil when it does.
    @Nullable package var problem: String?

    package init(
      answer: Answer,
      holder: String? = nil,
      remainingMilliseconds: Double? = nil,
      endpoint: String? = nil,
      latencyMicroseconds: Int64? = nil,
      problem: String? = nil
    ) {
      self.answer = answer
      self.holder = holder
      self.remainingMilliseconds = remainingMilliseconds
      self.endpoint = endpoint
      self.latencyMicroseconds = latencyMicroseconds
      self.problem = problem
    }
  }

  /// How many votes a master needs.
  package var majority: Int
  /// Whether it needs them as yet. While a configuration or a release is being changed, it does not.
  package var inForce: Bool
  /// The node that has the reporting node's vote, if any.
  @Nullable package var promisedTo: String?
  package var others: [Voter]
  /// An arbiter outside of the cluster; nil where there is none.
  @Nullable package var arbiter: Arbiter?

  package init(majority: Int, inForce: Bool, promisedTo: String?, others: [Voter], arbiter: Arbiter? = nil) {
    self.majority = majority
    self.inForce = inForce
    self.promisedTo = promisedTo
    self.others = others
    self.arbiter = arbiter
  }

  /// How many votes could be had now, the reporting node's included. An arbiter has one less than are needed.
  package var heard: Int {
    others.count(where: \.isThere) + 1 + arbiterVotes
  }

  private var arbiterVotes: Int { arbiter.map { $0.problem == nil ? majority - 1 : 0 } ?? 0 }

  /// Whether a node would have a majority without some others, among the voters that both it and the reporting node
  /// reach.
  func hasMajority(for candidate: String?, without absent: Set<String>) -> Bool {
    let voter: Voter? = others.first { $0.node == candidate }
    var votes: Int = heard - absent.subtracting(others.filter { !$0.isThere }.map(\.node)).count
    votes -= heardOnlyHere(not: voter).count { !absent.contains($0) }
    if voter?.lacksArbiter == true { votes -= arbiterVotes }
    return !inForce || votes >= majority
  }

  /// A sentence for each node that lacks voters which the reporting node has.
  var gaps: [String] {
    others.compactMap { (voter: Voter) -> String? in
      let etcd: [String] = voter.lacksArbiter == true && arbiterVotes > 0 ? ["the arbiter"] : []
      let names: [String] = heardOnlyHere(not: voter) + etcd
      guard !names.isEmpty else { return nil }
      return "\(voter.node) has no contact with \(names.joined(separator: " and ")): run `baton diagnose` there"
    }
  }

  private func heardOnlyHere(not voter: Voter?) -> [String] {
    others.filter { $0.isThere && voter?.unreached?.contains($0.node) == true }.map(\.node)
  }
}

extension VoteReport.Voter {
  /// Whether it could vote.
  fileprivate var isThere: Bool { answer != .silent && answer != .unaware }
}

extension GroupReport {
  /// Whether the reporting node has a vote, and no part in the group besides.
  package var isOnlyVotedFor: Bool { state == .witness || votes != nil && priority == 0 }
}

extension StatusReport {
  /// Whether the reporting node is a witness.
  package var isOfWitness: Bool { !groups.isEmpty && groups.allSatisfy(\.isOnlyVotedFor) }
}
