// No word is dropped in silence: whatever is changed in a file, either Baton's file changes or the report speaks of it.
// Each seed picks the values of a file, and what is done to each of its lines.

import Base
import Testing

@testable import KeepalivedImport

/// `<a|b>` stands for values that mean different things, none of them keepalived's default.
private let parts: [String] = [
  """
  global_defs {
  script_user <ann|bob>
  default_interface <eth3|eth4>
  vrrp_startup_delay <7|9>
  vrrp_garp_master_repeat <2|3>
  vrrp_garp_master_refresh <20|30>
  vrrp_garp_interval <0.2|0.3>
  vrrp_no_swap
  }
  interface_up_down_delays {
  eth3 <1|2> 3
  }
  vrrp_script well {
  script "/usr/local/bin/<well|fine> --port <80|81>"
  interval <4|5>
  timeout <2|3>
  weight <-60|-70>
  rise <4|5>
  fall <6|7>
  user <carl|dora>
  }
  vrrp_track_process proxy {
  process <nginx|haproxy>
  quorum <2|3>
  delay <4|5>
  weight <-80|-90>
  }
  track_file mood {
  file /run/<mood|temper>
  weight <2|3>
  }
  vrrp_instance WEB {
  state BACKUP
  virtual_router_id <41|42>
  priority <150|160>
  advert_int <2|3>
  preempt_delay <30|40>
  virtual_ipaddress {
  192.0.2.<10|20>/<24|25>
  198.51.100.<10|20>/24 dev <eth1|eth2>
  }
  virtual_routes {
  10.<1|2>.0.0/16 via 192.0.2.<253|254> metric <5|6>
  }
  virtual_rules {
  from 10.<3|4>.0.0/16 table <100|101>
  }
  track_script {
  well
  }
  track_process {
  proxy
  }
  track_file {
  mood
  }
  track_interface {
  <eth7|eth8> weight <-55|-65>
  }
  notify_master "/usr/local/bin/tell <up|on>"
  notify_backup "/usr/local/bin/tell <down|off>"
  notify_fault "/usr/local/bin/tell <ill|bad>"
  notify_stop "/usr/local/bin/tell <gone|away>"
  notify /usr/local/bin/<any|all>
  }
  """,
  """
  vrrp_sync_group BOTH {
  group {
  OUTER
  INNER
  }
  notify_master /usr/local/bin/<up|on>
  }
  vrrp_instance OUTER {
  interface <eth1|eth2>
  virtual_router_id <41|42>
  nopreempt
  dont_track_primary
  virtual_ipaddress {
  192.0.2.<10|20>/24
  }
  virtual_ipaddress_excluded {
  192.0.2.<30|40>/24
  }
  }
  vrrp_instance INNER {
  interface <eth3|eth4>
  virtual_router_id <43|44>
  nopreempt
  virtual_ipaddress {
  198.51.100.<10|20>/24 no_track
  }
  }
  """,
  """
  vrrp_instance FARM {
  interface <eth1|eth2>
  virtual_router_id <41|42>
  use_vmac
  garp_master_repeat <2|3>
  garp_master_refresh <20|30>
  lvs_sync_daemon_interface <eth3|eth4>
  virtual_ipaddress {
  192.0.2.10/24
  }
  }
  virtual_server_group names {
  192.0.2.10 <53|5353>
  }
  virtual_server 192.0.2.10 80 {
  protocol <TCP|SCTP>
  lb_algo <rr|wrr>
  persistence_timeout <50|60>
  persistence_granularity 255.255.<0|255>.0
  quorum <4|5>
  hysteresis <1|2>
  delay_loop <7|8>
  inhibit_on_failure
  sorry_server 10.0.0.<98|99> <81|82>
  sorry_server_lvs_method <DR|TUN>
  real_server 10.0.0.1 8080 {
  weight <10|20>
  uthreshold <500|600>
  lthreshold <300|400>
  notify_up /usr/local/bin/<up|on>
  notify_down /usr/local/bin/<down|off>
  SSL_GET {
  connect_ip 10.0.1.<1|2>
  connect_port <8443|9443>
  connect_timeout <2|3>
  retry <4|5>
  delay_before_retry <2|4>
  sni_name <a|b>.example
  url {
  path /<well|fine>
  status_code <204|301>
  virtualhost <c|d>.example
  }
  }
  }
  real_server 10.0.0.2 80 {
  lvs_method <DR|TUN>
  MISC_CHECK {
  misc_path /usr/local/bin/<well|fine>
  misc_timeout <2|3>
  user <ann|bob>
  }
  }
  }
  virtual_server group names {
  lb_kind <DR|TUN>
  real_server 10.0.0.3 {
  DNS_CHECK {
  name <a|b>.example
  type <A|MX>
  }
  }
  real_server 10.0.0.4 {
  UDP_CHECK {
  payload <41|42>
  require_reply <43|44>
  }
  }
  }
  """,
]

/// A line with its values, and with one of them changed if it has any.
private struct Line {
  var text: String = ""
  var changed: String?

  init(_ pattern: Substring, _ generator: inout Generator) {
    let pieces: [Substring] = pattern.split(omittingEmptySubsequences: false) { $0 == "<" || $0 == ">" }
    let slots: [Int] = pieces.indices.filter { $0 % 2 == 1 }
    let target: Int? = slots.randomElement(using: &generator)
    var other: String = ""
    for (index, piece) in pieces.enumerated() {
      let values: [Substring] =
        slots.contains(index) ? piece.split(separator: "|").shuffled(using: &generator) : [piece]
      text += values[0]
      other += values[index == target ? 1 : 0]
    }
    changed = target == nil ? nil : other
  }
}

/// SplitMix64.
private struct Generator: RandomNumberGenerator {
  var state: UInt64

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var value: UInt64 = (state ^ (state >> 30)) &* 0xbf58_476d_1ce4_e5b9
    value = (value ^ (value >> 27)) &* 0x94d0_49bb_1331_11eb
    return value ^ (value >> 31)
  }
}

/// What a user gets. That a word is listed as translated does not count, since that is the claim under test.
private struct Outcome: Equatable {
  let settings: [Substring]
  let remarks: Set<Finding>

  /// Each entry has two lines of the file, so that adding one moves no other.
  init(_ lines: [String], second: [String]? = nil) {
    let files: [SourceFile] = [lines, second].compactMap(\.self).enumerated().map { number, lines in
      let text: String = lines.map { $0.contains("\n") ? $0 : $0 + "\n" }.joined(separator: "\n")
      return SourceFile(path: "lb\(number + 1)/keepalived.conf", text: text)
    }
    let nodes: [GivenNode] = [1, 2].map { GivenNode(name: "lb\($0)", address: IPAddress(v4: 0xc000_0200 + $0)) }
    let result = Import(files, options: ImportOptions(nodes: nodes)) { _, _ in [] }
    settings = result.text.split(separator: "\n").map { $0.prefix { $0 != "#" } }
    remarks = Set(result.findings.filter { $0.kind != .translated })
  }

  func speaks(of index: Int) -> Bool { remarks.contains { $0.place?.line == 2 * index + 1 && $0.word != nil } }
}

private enum Edit: CaseIterable {
  case remove, change, changeOnOneHost, appendWord, appendBlock, addAgain, addStranger
}

/// Translated words of `virtual_server`, each of which has its meaning in one kind of block only.
private let strangers: [String] = ["connect_port 7", "path /x", "uthreshold 777", "misc_path /x", "lb_algo sh"]

/// Whether an edit of a line leaves a trace; nil when the edit does not apply to the line.
private func isNoticed(
  _ edit: Edit,
  at index: Int,
  in lines: [Line],
  _ unedited: (one: Outcome, pair: Outcome),
  _ stranger: String
) -> Bool? {
  let (base, pair): (Outcome, Outcome) = unedited
  let texts: [String] = lines.map(\.text)
  let line: Line = lines[index]
  let isBlock: Bool = line.text.hasSuffix("{")
  let with = { (text: String) -> [String] in Array(texts[..<index]) + [text] + Array(texts[(index + 1)...]) }
  switch edit {
  case .remove: return isBlock ? nil : Outcome(with("")) != base || base.speaks(of: index)
  case .change: return line.changed.map { Outcome(with($0)) != base || base.speaks(of: index) }
  case .changeOnOneHost:
    return line.changed.map { Outcome(texts, second: with($0)) != pair }
  case .appendWord: return Outcome(with(isBlock ? line.text.dropLast() + "zebra {" : line.text + " zebra")) != base
  case .appendBlock: return isBlock ? nil : Outcome(with(line.text + " { zebra }")) != base
  case .addAgain:
    guard let changed = line.changed else { return nil }
    let both = Outcome(with(line.text + "\n" + changed))
    return both != base && both != Outcome(with("\n" + changed))
  case .addStranger: return isBlock ? Outcome(with(line.text + "\n" + stranger)) != base : nil
  }
}

@Test(arguments: parts.indices, 0..<Edit.allCases.count)
func `every edit of a file changes the result or the report`(part: Int, seed: Int) {
  var generator = Generator(state: UInt64(seed))
  let lines: [Line] = parts[part].split(separator: "\n").map { Line($0, &generator) }
  let base = Outcome(lines.map(\.text))
  let pair = Outcome(lines.map(\.text), second: lines.map(\.text))
  #expect(base.remarks.filter { $0.kind == .mistake }.map(\.text) == [])
  for index in lines.indices where lines[index].text != "}" {
    // Over all seeds, each line gets each edit.
    let edit = Edit.allCases[(index + seed) % Edit.allCases.count]
    let stranger: String = strangers.randomElement(using: &generator) ?? ""
    let noticed: Bool? = isNoticed(edit, at: index, in: lines, (base, pair), stranger)
    #expect(noticed != false, "\(edit) of `\(lines[index].text)` in line \(index + 1) (stranger: \(stranger))")
  }
}
