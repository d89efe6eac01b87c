// A switch with the nodes and some other hosts, which answers link checks.

import Base
import Election

struct BypassedLAN {
  static let client = IPAddress(v4: 0xc633_6464)

  var deadPorts: Set<Int> = []
  var arePortsIsolated = false
  var nodesHaveAddresses = true
  /// The other hosts that are switched on.
  var stations: Set = [client]
  /// Each node's neighbour table.
  var neighbours = [0: [client]]
  var seekers: [IPAddress] = []
  var framesPerSecond: Int64 = 10

  func answer(_ question: LinkQuestion, of host: Int, in cluster: SmallCluster) -> LinkAnswer {
    var present = stations
    for peer in cluster.hosts.indices
    where peer != host && !arePortsIsolated && !deadPorts.contains(peer) && !cluster[peer].isDown {
      present.formUnion(addresses(of: peer) + cluster[peer].node.held.flatMap(\.addresses).map(\.address))
    }
    var answer = LinkAnswer(interface: question.interface)
    if !deadPorts.contains(host) {
      answer.answered = question.hosts.filter(present.contains)
      answer.seekers = seekers
    }
    if !question.isRoutine { answer.frames = UInt64(cluster.now.nanoseconds * framesPerSecond / 1_000_000_000) }
    if question.wantsSurvey {
      answer.survey = LinkSurvey()
      answer.survey?.own = addresses(of: host)
      answer.survey?.neighbours = neighbours[host] ?? []
    }
    return answer
  }

  private func addresses(of host: Int) -> [IPAddress] {
    nodesHaveAddresses ? [IPAddress(v4: 0xc633_6401 + UInt32(host))] : []
  }
}
