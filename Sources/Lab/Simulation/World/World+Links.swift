// Answers the link checks. Each network has one router, which answers every host whose port works.

import Base
import Election

extension World {
  private static let router = IPAddress(v4: 0xc633_64fe)
  /// The hosts do not ask each other here, so one address stands for each host's own.
  private static let ownAddress = IPAddress(v4: 0xc633_64fd)

  func reportBypassedLinks(of host: Int) {
    give(.input(.bypassedLinks(plan.paths > 1 ? ["eth0", "eth1"] : ["eth1"])), to: host)
  }

  func askLinks(_ questions: [LinkQuestion], _ host: Int) {
    guard let agent = hosts[host].agent else { return }
    let port: SwitchPort = hosts[host].port
    var survey = LinkSurvey()
    survey.own = [Self.ownAddress]
    survey.peersAndRouters = [Self.router]
    let answers: [LinkAnswer] = questions.map { question in
      let path: Int = question.interface == "eth0" ? 0 : 1
      var arrivals: [Int64] = agent.linkReplies[question.interface] ?? []
      if question.hosts.contains(Self.router), port.works(on: path), !hosts[host].linksDown.contains(question.interface)
      {
        arrivals.append(now + (path == 0 ? port.roundTrip.nanoseconds : 0))
      }
      agent.linkReplies[question.interface] = arrivals.filter { $0 > now }
      var answer = LinkAnswer(interface: question.interface)
      if arrivals.contains(where: { $0 <= now }) { answer.answered = [Self.router] }
      if question.wantsSurvey { answer.survey = survey }
      return answer
    }
    schedule(.input(.linksAnswered(answers), host: host, incarnation: agent.incarnation), in: .milliseconds(1))
  }
}
