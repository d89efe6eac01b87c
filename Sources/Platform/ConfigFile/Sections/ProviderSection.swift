// `provider:`, the program that moves a group's addresses in a cloud.

import Base
import Settings

/// `provider:` as written.
struct DraftProvider {
  var settings: ProviderSettings
  var addresses: [Located<IPAddress>] = []
  /// Whether `addresses` is there, readable or not.
  var namesAddresses: Bool = false

  /// How to write a provider that comes with Baton; nil for any other name.
  fileprivate static func shipped(_ name: String) -> String? {
    let kinds: [String: [String]] = ["aws": ["secondary", "elastic", "route"], "hetzner": ["floating", "alias"]]
    return kinds[name.lowercased()].map { kinds in
      "write `[/usr/lib/baton/providers/\(name.lowercased()), \(kinds[0])]`; the kinds of address are \(alternatives(kinds, "and"))"
    }
  }

  static func read(from group: MappingReader) -> DraftProvider? {
    let provider: Located<DraftProvider>? = group.located(GroupKey.provider, .provider)
    guard let provider, !group.has(GroupKey.virtualAddresses) else { return provider?.value }
    guard provider.value.namesAddresses else {
      group.subject.diagnostics.error(
        at: provider.position,
        "\(group.subject.name) has no address for its provider to move",
        "add `virtual-addresses` to the group, or `addresses` to the provider if the host is not to have them"
      )
      return nil
    }
    return provider.value
  }
}

extension Reader where Value == DraftProvider {
  /// A command line, or `{ command: [ … ], interval: 1m }`.
  fileprivate static var provider: Reader {
    let example: String = "command: [ /etc/baton/provider ]"
    let mapping: Reader = section("a provider", example: "{ \(example) }") { map -> DraftProvider? in
      let arguments: [String]? = map.required("command", .commandLine, example: example)
      let address: Reader<IPAddress> = .scalar("an address", example: "203.0.113.7") { (text) throws(UnreadableText) in
        try AddressText.address(text, "the provider")
      }
      let addresses: [Located<IPAddress>] =
        map.optional("addresses", .oneOrMore(of: address.located, "address", plural: "addresses", count: 1...64)) ?? []
      var settings = ProviderSettings(arguments: arguments ?? [])
      let span: (String, Int) -> Duration? = { map.optional($0, .duration(in: .milliseconds(100) ... .seconds($1))) }
      settings.addresses = addresses.map(\.value)
      settings.timeout = span("timeout", 600) ?? settings.timeout
      settings.interval = span("interval", 3_600) ?? settings.interval
      settings.checkInterval = span("check-interval", 86_400) ?? settings.checkInterval
      settings.user = map.optional("user", .user) ?? settings.user
      guard arguments != nil else { return nil }
      return DraftProvider(settings: settings, addresses: addresses, namesAddresses: map.has("addresses"))
    }
    let short: Reader<[String]> = .commandLine
    return Reader { node, subject in
      if case .mapping = node.content { return mapping.read(node, subject) }
      var program: YAMLNode = node
      if case .sequence(let words) = node.content { program = words.first ?? node }
      if case .scalar(let name) = program.content, let advice: String = DraftProvider.shipped(name) {
        subject.expected("the absolute path of a program", found: program, advice)
        return nil
      }
      return short.read(node, subject).map { DraftProvider(settings: ProviderSettings(arguments: $0)) }
    }
  }
}
