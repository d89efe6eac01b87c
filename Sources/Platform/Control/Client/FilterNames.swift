// A misspelt name matches no event, and an empty list would read as "nothing has happened".

/// Something that knows the names in a journal and in the configuration.
package protocol NameSource: JournalReader {
  func status(group: String?) throws(ControlError) -> StatusReport
}

extension ControlClient: NameSource {}

extension NameSource {
  /// Refuses a filter with a kind, group or node that neither the configuration nor the journal knows.
  ///
  /// Events are needed most when something is broken, so a name passes if the daemon cannot tell.
  package func checkNames(in filter: EventFilter) throws(ControlError) {
    for kind in filter.kinds.subtracting(EventKind.known).sorted(by: { $0.rawValue < $1.rawValue }) {
      if journalLacks(EventFilter(kinds: [kind])) { throw .refused(.unknownKind(kind)) }
    }
    if let group: String = filter.group {
      do throws(ControlError) {
        _ = try status(group: group)
      } catch {
        if case .refused(let failure) = error, failure.code == .unknownGroup, journalLacks(EventFilter(group: group)) {
          throw error
        }
      }
    }
    guard let node: String = filter.node, let nodes: [String] = try? status(group: nil).nodes.map(\.name) else {
      return
    }
    // The filter matches any field, so it also admits words such as `master`.
    if !nodes.contains(node), journalLacks(EventFilter(node: node), where: { $0.fields["node"] == node }) {
      throw .refused(.unknownNode(node, known: nodes))
    }
  }

  private func journalLacks(_ filter: EventFilter, where isWanted: (EventRecord) -> Bool = { _ in true }) -> Bool {
    var anyTime: EventFilter = filter
    anyTime.until = .distantFuture
    return (try? page(of: ControlProtocol.defaultEventLimit, matching: anyTime))?.contains(where: isWanted) == false
  }
}
