// `baton keygen`: the secret that makes a heartbeat believable.

import ArgumentParser
import Configuration
import Glibc

/// `baton keygen [FILE]`
struct Keygen: ParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Generate a key file, readable only by its owner.",
    discussion: """
      Copy it to every node. An existing file is never overwritten, because losing the key would split a running \
      cluster. `baton rotate-key` replaces the key of a running cluster.
      """
  )

  @Argument(help: "The file to create.", completion: .file())
  var file = "/etc/baton/key"

  @Option(help: ArgumentHelp("The key ID, 0 to 255.", valueName: "number"))
  var id: UInt8 = 1

  func run() throws {
    do throws(KeyGenerationError) {
      _ = try KeyFile.generate(path: file, id: id)
      Terminal.write("Wrote \(file) with key ID \(id); copy it to every node, readable only by root\n")
    } catch {
      Terminal.complain(error.description)
      throw error.code == EACCES || error.code == EPERM ? Exit.notPermitted : Exit.failed
    }
  }
}
