// `baton keygen`: the secret that makes a heartbeat believable.

import ArgumentParser
import ConfigFile
import Glibc

struct Keygen: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "keygen",
    abstract: "Generate a key file, readable only by its owner.",
    discussion: """
      Copy it to every node. An existing file is never overwritten, because losing the key would split a running \
      cluster. `baton rotate-key` replaces the key of a running cluster.
      """
  )

  @Argument(help: "The file to create. (default: /etc/baton/key, or /etc/baton/action-token)", completion: .file())
  var file: String?

  @Option(help: ArgumentHelp("The key ID, 0 to 255. (default: 1)", valueName: "number"))
  var id: UInt8?

  @Flag(help: "Generate the token for actions on the status page instead of a key.")
  var actionToken: Bool = false

  func validate() throws {
    if actionToken, id != nil { throw ValidationError("--id cannot be combined with --action-token") }
  }

  func run() throws {
    do throws(KeyGenerationError) {
      if actionToken {
        let path: String = file ?? ActionToken.defaultPath
        try ActionToken.generate(path: path)
        return Terminal.write(
          "Wrote \(path); to enable actions, name it as `action-token-file` under `control`, and reload\n"
        )
      }
      let (file, id): (String, UInt8) = (file ?? "/etc/baton/key", id ?? 1)
      _ = try KeyFile.generate(path: file, id: id)
      Terminal.write("Wrote \(file) with key ID \(id); copy it to every node, readable only by root\n")
    } catch {
      Terminal.complain(error.description)
      throw error.code == EACCES || error.code == EPERM ? Exit.notPermitted : Exit.failed
    }
  }
}
