// A host's requests as lines of bash. They use coreutils, find, systemctl and a `baton` of any supported release.

import Base
import ConfigFile
import Control
import FoundationEssentials
import System

final class ShellHost: RemoteHost {
  private let node: String
  private let session: ShellSession

  /// Exit statuses of `baton`. The scripts below also use `absent` for a missing file.
  private static let absent = 3
  private static let invalidFile = 5

  init(node: String, _ session: ShellSession) {
    self.node = node
    self.session = session
  }

  /// - Parameter arguments: Become `$1`, `$2` and so on. Nothing from outside is part of the script itself.
  func run(_ script: [String], _ arguments: [String] = []) throws(RolloutError) -> (
    status: Int, output: [UInt8]
  ) {
    let words: String = arguments.map { shellWord(onOneLine: $0) }.joined(separator: " ")
    guard let reply = session.run("set -- \(words); " + script.joined(separator: "; ")) else {
      throw RolloutError(.unreachable, "the connection to \(node) is lost")
    }
    return reply
  }

  private func answer(_ script: [String], _ arguments: [String] = []) throws(RolloutError) -> HostAnswer {
    let (status, output) = try run(script, arguments)
    return HostAnswer(isSuccess: status == 0, lines: printableLines(output))
  }

  private func failure(_ operation: String, _ output: [UInt8]) -> RolloutError {
    RolloutError(.failed, "cannot \(operation) on \(node)", details: printableLines(output))
  }

  func lock(for owner: String) throws(RolloutError) -> String? {
    let found: HostAnswer = try answer([#"flock -n 9 || { cat "$lock"; exit 1; }"#, #"echo "$1" >"$lock""#], [owner])
    return found.isSuccess ? nil : found.lines.first ?? "somebody"
  }

  func hostName() throws(RolloutError) -> String { try answer(["uname -n"]).lines.first ?? "" }

  func version() throws(RolloutError) -> String? {
    try answer(["baton --version 2>/dev/null"]).lines.first?.split(separator: " ").dropFirst().first.map(String.init)
  }

  var serverAddress: IPAddress? { session.serverAddress }
  var clientAddress: IPAddress? { session.clientAddress }

  func arm(_ undo: Undo) throws(RolloutError) -> HostAnswer { try answer(UndoScript.arm, [UndoScript.text(of: undo)]) }

  func disarmUndo() throws(RolloutError) {
    let (status, output) = try run(UndoScript.disarm)
    guard status == 0 else { throw failure("confirm the step", output) }
  }

  // MARK: Files

  /// Some implementations of stat(1) print only whole seconds. The path is absolute.
  private static let printChangeTime: String = #"find -L "$1" -maxdepth 0 -printf '%C@\n'"#

  /// Reads a line such as `1700000000.1234567890`.
  private static func time(_ line: some Collection<UInt8>) -> Timestamp? {
    let parts: [Substring] = String(decoding: line, as: UTF8.self).split(separator: ".")
    guard parts.count == 2, parts[1].count >= 3 else { return nil }
    return Int64(String(parts[0]) + parts[1].prefix(3)).map(Timestamp.init(milliseconds:))
  }

  func read(_ path: String) throws(RolloutError) -> HostFile? {
    let (status, output) = try run(
      [
        "set -e", #"[ -e "$1" ] || exit \#(Self.absent)"#, #"[ -f "$1" ] || { echo "not a regular file"; exit 1; }"#,
        #"head -c 0 -- "$1""#, Self.printChangeTime, #"head -c \#(ConfigurationText.maximumSize + 1) -- "$1""#,
      ],
      [path]
    )
    if status == Self.absent { return nil }
    let line: ArraySlice<UInt8> = output.prefix { $0 != UInt8(ascii: "\n") }
    // What follows the first line may be a key.
    guard status == 0, let changed = Self.time(line) else { throw failure("read \(path)", Array(line)) }
    return HostFile(bytes: Array(output.dropFirst(line.count + 1)), changed: changed)
  }

  /// Gives `$new` the owner and mode of `$file`, within the mode `$3` and the group `$4`. A file that is not world-readable
  /// keeps its owner only if that is one of the daemons' users, because the owner can read it.
  private static let limitAccess: String = [
    #"mode=$(($3 & 4 ? 0644 : 0600))"#,
    #"if [ -e "$file" ]; then mode=0$(stat -c %a "$file"); chgrp --reference="$file" "$new""#,
    #"case $(($3 & 4)):$(stat -c %U "$file") in 4:* | 0:baton | 0:baton-voter) chown --reference="$file" "$new" ;; esac"#,
    #"(($3 & 4)) || [ -z "$4" ] || [ "$4" = "$(stat -c %G "$file")" ] || mode=$((mode & 0700)); fi"#,
    #"chmod "$(printf %o $((mode & $3)))" "$new""#,
  ].joined(separator: "; ")

  func write(_ bytes: [UInt8], to path: String, access: FileAccess) throws(RolloutError) -> HostFile {
    let (status, output) = try run(
      [
        "set -e", #"file=$(realpath -m -- "$1")"#, #"new=${file%/*}/.baton-apply.new"#, #"trap 'rm -f "$new"' EXIT"#,
        #"(umask 022; mkdir -p "${file%/*}")"#, #"rm -f "$new""#, #"printf %s "$2" | base64 -d >"$new""#,
        Self.limitAccess, #"sync "$new""#, #"mv -fT "$new" "$file""#, #"sync "${file%/*}""#,
        Self.printChangeTime,
      ],
      [path, Data(bytes).base64EncodedString(), "0" + String(access.mode, radix: 8), access.group ?? ""]
    )
    guard status == 0, let changed = Self.time(output.dropLast()) else { throw failure("write \(path)", output) }
    return HostFile(bytes: bytes, changed: changed)
  }

  /// Sets `files` to the witness's configurations.
  private static let listWitnessFiles: String =
    "shopt -s nullglob; files=(\(UsualPaths.witness)/*.yaml \(UsualPaths.witness)/*/*.yaml)"

  private func paths(_ script: [String], _ arguments: [String] = []) throws(RolloutError) -> [String] {
    try run(script, arguments).output.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
  }

  func witnessFiles() throws(RolloutError) -> [String] {
    try paths([Self.listWitnessFiles, #"printf '%s\0' "${files[@]}""#])
  }

  func missing(_ paths: [String]) throws(RolloutError) -> [String] {
    try self.paths([#"for file; do [ -e "$file" ] || printf '%s\0' "$file"; done"#], paths)
  }

  func check(_ bytes: [UInt8], at place: DaemonLocation, withKey: Bool) throws(RolloutError) -> HostAnswer {
    // The copy lies beside the real file, so that a relative `key-file` is found.
    let trial: String = (withKey ? place.directory : "/run") + "/.baton-apply.check"
    return try answer(
      [
        "set -e", #"trial=$1"#, #"trap 'rm -f "$trial"' EXIT"#, #"(umask 022; mkdir -p "${1%/*}")"#,
        #"printf %s "$2" | base64 -d >"$1""#, #"said=$(baton check $4 "$1" 2>&1 >/dev/null) && status=0 || status=$?"#,
        #"printf '%s\n' "${said//"$1"/"$3"}""#, "exit $status",
      ],
      [trial, Data(bytes).base64EncodedString(), place.path, withKey ? "" : "--without-key"]
    )
  }

  func hazards(of bytes: [UInt8], at place: DaemonLocation, asking addresses: [String]) throws(RolloutError)
    -> [HazardReport]?
  {
    let trial = "/run/.baton-apply.check"
    let (status, output) = try run(
      [
        "set -e", #"trial=$1"#, #"trap 'rm -f "$trial"' EXIT"#, #"printf %s "$2" | base64 -d >"$1""#,
        #"baton hazards "$1" "${@:3}""#,
      ],
      [trial, Data(bytes).base64EncodedString()] + addresses
    )
    if status == Self.invalidFile { return nil }
    guard status == 0 else { throw failure("check the file", output) }
    // Lines that do not decode are skipped, because a later release may know more kinds of hazards.
    return output.split(separator: UInt8(ascii: "\n")).compactMap { (line: ArraySlice<UInt8>) -> HazardReport? in
      guard let report = try? JSONDecoder().decode(HazardReport.self, from: Data(line)) else { return nil }
      return HazardReport(hazard: report.hazard, text: place.path + report.text.dropFirst(trial.count))
    }
  }

  // MARK: The daemon

  func daemon(at place: DaemonLocation) throws(RolloutError) -> DaemonState? {
    // The events are read first, so that the status is never older than the last reload among them.
    let (status, output) = try run(
      [
        #"baton events --json --kind configuration -n 100 --runtime-directory "$1" 2>/dev/null"#, #"printf '\0'"#,
        #"baton status --json --runtime-directory "$1""#,
      ],
      [place.runtimeDirectory]
    )
    if status == Self.absent { return nil }
    let events: ArraySlice<UInt8> = output.prefix { $0 != 0 }
    let rest: [UInt8] = Array(output.dropFirst(events.count + 1))
    guard let report = try? JSONDecoder().decode(StatusReport.self, from: Data(rest)) else {
      if let release = UnsupportedRelease(status: rest) { throw RolloutError(release) }
      throw failure("read the status", Array(rest.prefix(1000)))
    }
    let records: [EventRecord] = events.split(separator: UInt8(ascii: "\n")).compactMap {
      try? EventRecord(line: Array($0))
    }
    return DaemonState(report, events: records)
  }

  func unappliedFiles(at place: DaemonLocation) throws(RolloutError) -> [String] {
    let output: [UInt8] = try run(
      [#"baton reload --check --json --runtime-directory "$1" 2>/dev/null"#],
      [place.runtimeDirectory]
    ).output
    return (try? JSONDecoder().decode(ReloadReport.self, from: Data(output)))?.refusals.map(\.path) ?? []
  }

  func probe(_ name: String, of group: String, at place: DaemonLocation) throws(RolloutError) -> HostAnswer {
    try answer([#"baton probe --runtime-directory "$1" -- "$2""#], [place.runtimeDirectory, "\(group)/\(name)"])
  }

  func take(_ group: String, at place: DaemonLocation) throws(RolloutError) -> HostAnswer {
    try answer([#"baton handover --runtime-directory "$1" --to "$2" -- "$3""#], [place.runtimeDirectory, node, group])
  }

  func order(_ order: ServiceOrder, at place: DaemonLocation) throws(RolloutError) -> HostAnswer {
    let enable: String = #"systemctl --quiet enable "$1""#
    let disable: String = #"systemctl --quiet disable --now "$1""#
    let script: [String] =
      switch (order, place.isWitness) {
      // `systemctl reload` would also reload a witness's other clusters.
      case (.reload, _): [#"baton reload --runtime-directory "$3""#]
      case (.restart, _): [#"systemctl restart "$1""#]
      // The daemon is restarted, because it may already be running and waiting for a file that names its host.
      case (.start, false): [enable, #"systemctl restart "$1""#]
      case (.stop, false): [disable]
      // A witness may vote in other clusters, and leaves one only when it starts.
      case (.start, true): [enable, #"systemctl reload-or-restart "$1""#]
      case (.stop, true):
        [
          #"[ ! -e "$2" ] || mv -f "$2" "$2.removed""#, Self.listWitnessFiles,
          #"if [ ${#files[@]} = 0 ]; then \#(disable); else systemctl try-restart "$1"; fi"#,
        ]
      }
    return try answer(["set -e", #"touch "$lock""#] + script, [place.unit, place.path, place.runtimeDirectory])
  }

  func log(at place: DaemonLocation) throws(RolloutError) -> [String] {
    let since: String = #"--since "@$(find "$lock" -printf %T@)""#
    return try answer([#"journalctl --quiet --no-pager --output cat --lines 8 --unit "$1" \#(since)"#], [place.unit])
      .lines
  }
}
