// Tells the operator of the files and ssh sessions that a plan would cost, and saves the files.

import Base

struct Precautions {
  let runner: StepRunner
  let rounds: [Round]

  private var edited: [EditedFile] { EditedFile.all(replacedBy: rounds, in: runner.before) }

  /// False in a dry run.
  func mayBegin(_ question: String) throws(RolloutError) -> Bool {
    try announce()
    guard try runner.options.mayBegin(question, runner.console) else { return false }
    try keepEditedFiles()
    return true
  }

  private func announce() throws(RolloutError) {
    var lines: [String] = edited.map(\.note)
    for host in runner.before.running {
      if let address = runner.options.session?.address, mayLose(address, host) {
        lines.append(
          "Your ssh session goes through the VIP \(address), which may leave \(host.node). That would cut the session: "
            + "log in at the host's own address."
        )
      }
      if let address = try runner.fleet.host(host.node).serverAddress, address != runner.options.session?.address,
        mayLose(address, host)
      {
        lines.append(
          "The ssh session to \(host.node) goes through the VIP \(address), which may leave it. That would end this run: "
            + "pass --host \(host.node)=ADDRESS with the host's own address."
        )
      }
    }
    if !lines.isEmpty { (lines + [""]).forEach(runner.console.say) }
  }

  private func mayLose(_ address: IPAddress, _ host: HostState) -> Bool {
    guard host.daemon?.groups.values.contains(where: { $0.present.contains("\(address)") }) == true else {
      return false
    }
    return rounds.flatMap(\.steps).contains { (step: Step) -> Bool in
      step.node == host.node && [.stop, .restart].contains(step.action)
        || step.file?.keeps(address, on: host.node) == false
    }
  }

  /// The question may have been open for long, so the files are read again.
  private func keepEditedFiles() throws(RolloutError) {
    for step in rounds.flatMap(\.steps) {
      var surveyed: [(path: String, file: HostFile?)] = [(step.host.place.path, step.host.disk?.file)]
      if let path = step.key?.path { surveyed.append((path, step.host.keyFiles[path]?.file)) }
      for (path, file) in surveyed {
        guard let file, try runner.fleet.host(step.node).read(path)?.bytes != file.bytes else { continue }
        throw RolloutError(
          .failed,
          "\(path) was edited on \(step.node) since this run began; nothing was changed",
          hint: "look at it, and run this again"
        )
      }
    }
    for edit in edited {
      _ = try runner.fleet.host(edit.node).write(edit.file.bytes, to: edit.copyPath, access: .rootOnly)
    }
  }
}
