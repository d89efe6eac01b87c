import ArgumentParser
import Control

/// Options of every command that asks a daemon.
struct DaemonOptions: ParsableArguments {
  @Option(
    name: .customLong("runtime-directory"),
    help: ArgumentHelp("The directory of the daemon's control.sock.", valueName: "directory")
  )
  var runtimeDirectory: String?

  /// Where the daemon is looked for.
  var directory: String { ControlSocket.clientDirectory(option: runtimeDirectory) }

  /// The client for the socket that the options select.
  var client: ControlClient { ControlClient(path: ControlSocket.path(in: directory)) }

  /// False if the options select a whole witness, and not one of its clusters.
  var selectsCluster: Bool { client.path == ControlSocket.path(in: directory) }

  /// Sends requests to the selected daemon. An error is printed to standard error and thrown as an exit status.
  func ask<Answer>(_ body: (ControlClient) throws(ControlError) -> Answer) throws -> Answer {
    let clusters: [String] = selectsCluster ? [] : ControlSocket.clusterDirectories(in: ControlSocket.witnessDirectory)
    if clusters.count > 1 {
      Terminal.complain(
        "this witness votes in \(clusters.count) clusters, and answers for the first",
        hint: "select another with --runtime-directory \(clusters[1])"
      )
    }
    return try askProcess(body)
  }

  /// Like `ask`, for requests that concern all clusters of a witness.
  func askProcess<Answer>(_ body: (ControlClient) throws(ControlError) -> Answer) throws -> Answer {
    do throws(ControlError) {
      return try body(client)
    } catch {
      let failure: ControlError = client.cause(of: error)
      let cause = SilentDaemon(failure)
      Terminal.complain(cause.text, hint: cause.hint)
      throw Exit.code(for: failure)
    }
  }

  /// Like `ask`, for an endless stream. If the daemon ends it, `cleanUp` runs and then an error is printed.
  func follow(
    _ command: Command,
    cleanUp: () -> Void = {},
    _ body: (Response) throws(ControlError) -> Void
  ) throws {
    try ask { (client) throws(ControlError) in
      defer { cleanUp() }
      try client.follow(command) { (response) throws(ControlError) in
        try body(response)
        return true
      }
    }
    Terminal.complain("batond ended the stream", hint: "it was stopped, or this client was reading too slowly")
    throw Exit.notRunning
  }
}

func printJSON(_ value: some Encodable, pretty: Bool) throws(ControlError) {
  do throws(ProtocolError) {
    Terminal.write(try (pretty ? JSONText.pretty(value) : JSONText.line(value)) + "\n")
  } catch {
    throw .unreadable(error)
  }
}
