// The import takes time in proportion to its input, whichever part of it grows.

import Base
import Glibc
import KeepalivedImport
import Testing

private func address(_ number: Int, in network: Int = 1) -> String {
  "10.\(network).\(number / 250).\(1 + number % 250)"
}

private func instance(_ number: Int, _ body: String = "") -> String {
  "vrrp_instance g\(number) {\ninterface eth0\nvirtual_ipaddress { \(address(number)) }\n\(body)\n}"
}

private func server(_ number: Int, _ members: String) -> String {
  "virtual_server \(address(number)) 80 {\nprotocol TCP\n\(members)\n}"
}

private enum Direction: CaseIterable {
  case vips, instances, syncMembers, realServers, virtualServers, scripts, routes, includes

  func text(of count: Int) -> String {
    func each(_ line: (Int) -> String) -> String { (1...count).map(line).joined(separator: "\n") }
    func vips() -> String { instance(0, "virtual_ipaddress_excluded {\n\(each { address($0) })\n}") }
    switch self {
    case .vips: return vips()
    case .instances: return each { instance($0) }
    case .syncMembers: return each { instance($0) } + "\nvrrp_sync_group all {\ngroup {\n\(each { "g\($0)" })\n}\n}"
    case .realServers:
      return instance(0) + "\n" + server(0, each { "real_server \(address($0, in: 2)) 80 { notify_up /bin/up\($0) }" })
    case .virtualServers: return vips() + "\n" + each { server($0, "real_server 10.2.0.1 80") }
    case .scripts:
      return each { "vrrp_script s\($0) { script /bin/c\($0) }" } + "\n"
        + instance(0, "track_script {\n\(each { "s\($0)" })\n}")
    case .routes: return instance(0, "virtual_routes {\n\(each { "\(address($0, in: 3))/32 via 10.1.0.254" })\n}")
    case .includes: return each { "include \($0)" }
    }
  }
}

/// That of this thread, since other tests run beside it.
private func processorTime() -> Duration {
  var time = timespec()
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
  return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
}

@Test(arguments: Direction.allCases)
private func `the time of an import does not grow with the square of its input`(direction: Direction) {
  let nodes = [1, 2].map { GivenNode(name: "lb\($0)", address: IPAddress(v4: 0xc000_0200 + $0)) }
  let times = [100, 2_000].map { count in
    let file = SourceFile(path: "lb1/keepalived.conf", text: direction.text(of: count))
    let before = processorTime()
    let result = Import([file], options: ImportOptions(nodes: nodes)) { name, _ in
      [SourceFile(path: name, text: instance(Int(name) ?? 0))]
    }
    let time = (processorTime() - before) / count
    #expect(result.text.utf8.count { $0 == 0x0a } > count, "\(ImportReport(result.findings).mistakes)")
    return time
  }
  #expect(times[1] < times[0] * 4, "took \(times) for each")
}
