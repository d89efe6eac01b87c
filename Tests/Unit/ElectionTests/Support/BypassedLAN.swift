// A switch with the nodes and some other hosts, which answers link checks.

import Base
import Election

struct BypassedLAN {
  /// A device that answers for the addresses of a node whose port does not send.
  enum Proxy: CaseIterable {
    /// The node's second card, while its port is dead or only receives.
    case secondCard, secondCardOfMutePort
    /// The switch, with the node's own MAC address.
    case switchItself
  }

  static let client = IPAddress(v4: 0xc633_6464)

  var deadPorts: Set<Int> = []
  var arePortsIsolated = false
  /// Without addresses, the client is the nodes' router.
  var nodesHaveAddresses = true
  /// The other hosts that are switched on.
  var stations: Set = [client]
  /// Each node's neighbour table.
  var neighbours = [0: [client]]
  var seekers: [IPAddress] = []
  var framesPerSecond: Int64 = 10
  var proxy: Proxy?
  /// Whether the stations ignore requests from 0.0.0.0.
  var ignoresProbes = false
  /// Whether the switch drops requests from a VIP.
  var filtersVIPs = false
  /// The nodes whose ARP budget is spent.
  var throttled: Set<Int> = []
  /// The addresses that each node has been asked for since its last round.
  var questioned: [Int: Set<IPAddress>] = [:]

  mutating func answer(_ question: LinkQuestion, of host: Int, in cluster: SmallCluster) -> LinkAnswer {
    var answer = LinkAnswer(interface: question.interface)
    answer.questioned = questioned.removeValue(forKey: host) ?? []
    if throttled.contains(host) {
      answer.withheld = question.hosts
    } else if !deadPorts.contains(host) {
      for target in question.hosts {
        guard let mac = resolve(target, from: question.senders[target], of: host, in: cluster) else { continue }
        answer.answered.append(target)
        answer.hardwareAddresses[target] = mac
      }
      answer.seekers = seekers
    }
    if !question.isRoutine { answer.frames = UInt64(cluster.now.nanoseconds * framesPerSecond / 1_000_000_000) }
    if question.wantsSurvey {
      var survey = LinkSurvey()
      survey.own = addresses(of: host)
      survey.hardwareAddresses = [SmallCluster.mac(of: host)]
      survey.peersAndRouters = nodesHaveAddresses ? [] : [Self.client]
      survey.neighbours = nodesHaveAddresses ? neighbours[host] ?? [] : []
      answer.survey = survey
    }
    return answer
  }

  private mutating func resolve(
    _ target: IPAddress,
    from sender: LinkQuestion.Sender?,
    of host: Int,
    in cluster: SmallCluster
  )
    -> HardwareAddress?
  {
    if filtersVIPs, case .vip? = sender { return nil }
    if stations.contains(target) { return ignoresProbes && sender == .unspecified ? nil : SmallCluster.mac(of: 99) }
    for peer in cluster.hosts.indices where peer != host && !arePortsIsolated && !cluster[peer].isDown {
      let vips: [IPAddress] = cluster[peer].node.held.flatMap(\.addresses).map(\.address)
      guard vips.contains(target) || addresses(of: peer).contains(target) else { continue }
      let works: Bool = !deadPorts.contains(peer)
      if works || proxy == .secondCardOfMutePort { questioned[peer, default: []].insert(target) }
      if works || proxy == .switchItself { return SmallCluster.mac(of: peer) }
      return proxy == nil ? nil : SmallCluster.mac(of: 50 + peer)
    }
    return nil
  }

  private func addresses(of host: Int) -> [IPAddress] {
    nodesHaveAddresses ? [IPAddress(v4: 0xc633_6401 + UInt32(host))] : []
  }
}
