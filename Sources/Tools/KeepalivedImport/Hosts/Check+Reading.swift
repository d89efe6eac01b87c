// Reads checks and the trackers that refer to them.

import Base

extension Check {
  init(script block: Statement, _ outer: inout BlockReader) {
    self.init(kind: .script, name: block.value ?? "", place: block.place)
    var reader = BlockReader(.script)
    reader.read(block.body) { reader, statement in
      switch statement.name {
      case "script":
        subject = statement.arguments.joined(separator: " ")
        if statement.arguments.count > 1 {
          reader.add(
            .warning,
            statement,
            "without quotes keepalived runs \(quoted(statement.value ?? "")) alone; Baton's file has the arguments, too"
          )
        }
      case "interval": interval = reader.seconds(statement)
      case "timeout": timeout = reader.seconds(statement)
      case "rise": rise = reader.number(statement, in: 1...Int(Int32.max))
      case "fall": fall = reader.number(statement, in: 1...Int(Int32.max))
      case "user": user = statement.value
      case "weight": readWeight(statement, &reader)
      default: break
      }
    }
    outer.add(reader.findings)
  }

  init(process block: Statement, _ outer: inout BlockReader) {
    self.init(kind: .process, name: block.value ?? "", place: block.place)
    var reader = BlockReader(.trackProcess)
    reader.read(block.body) { reader, statement in
      switch statement.name {
      case "process":
        subject = statement.value ?? ""
        if statement.arguments.count > 1 {
          reader.add(.decision, statement, "a `process` probe looks at the name alone, not at arguments")
        }
      case "quorum": minimum = reader.number(statement, in: 1...256)
      case "delay", "terminate_delay": debounce = reader.seconds(statement)
      case "weight": readWeight(statement, &reader)
      default: break
      }
    }
    outer.add(reader.findings)
  }

  init(file block: Statement, _ outer: inout BlockReader) {
    self.init(kind: .file, name: block.value ?? "", place: block.place)
    weight = 1
    var reader = BlockReader(.trackFile)
    reader.read(block.body) { reader, statement in
      switch statement.name {
      case "file": subject = statement.value ?? ""
      case "weight": readWeight(statement, &reader)
      default: break
      }
    }
    outer.add(reader.findings)
  }

  private mutating func readWeight(_ statement: Statement, _ reader: inout BlockReader) {
    weight = reader.number(statement, in: -254...254) ?? weight
    isReversed = statement.arguments.contains("reverse")
  }
}

extension Tracker {
  private static let kinds: [String: Kind] = [
    "track_script": .script, "track_process": .process, "track_file": .file, "vrrp_track_file": .file,
    "track_interface": .interface,
  ]

  /// The lines of a block such as `track_script { nginx weight -20 }`.
  static func all(in block: Statement, _ reader: inout BlockReader) -> [Tracker] {
    guard let kind = kinds[block.name] else { return [] }
    return block.body.flatMap { line -> [Tracker] in
      // Several names on a line are several trackers, as long as no weight stands between them.
      let names = line.words.prefix { $0 != "weight" }
      let options = line.words.dropFirst(names.count)
      let weight = options.dropFirst().first.flatMap { Int($0) }
      if weight == nil, !options.isEmpty {
        reader.add(.mistake, line, "expected a number after `weight`")
      }
      reader.leaveOut(
        names.isEmpty ? line.words : options.dropFirst(2).filter { $0 != "reverse" && $0 != "noreverse" },
        of: line
      )
      return names.map {
        Tracker(kind: kind, name: $0, weight: weight, isReversed: options.contains("reverse"), place: line.place)
      }
    }
  }
}
