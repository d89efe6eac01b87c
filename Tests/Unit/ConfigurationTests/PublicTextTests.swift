// Log and status tell of a refused file without quoting its values.

import ConfigFile
import Testing

@Suite struct PublicTextTests {
  private func logged(_ text: String) -> String {
    findings(in: text).filter { $0.severity == .error }.map(\.withoutValues.description).joined()
  }

  @Test func `no key has its value quoted`() throws {
    for place in try ValuePlace.all() {
      let text = logged(place.text(with: #"'sesame`sesame\q -psesame'"#))
      #expect(!text.lowercased().contains("sesame"), "\(place.path)")
    }
  }

  @Test(arguments: [
    "exec: [mysqladmin -psesame ping]", "exec: /bin/x, -psesame", "exec: [/bin/x, *sesame]",
    "exec: [/bin/x, !sesame a]",
    "http: 'http://127.0.0.1/?a=sesame b'", "http: 'joe:sesame@127.0.0.1'", "redis: 'joe:sesame'",
  ])
  func `a slip does not give a password away`(keys: String) {
    let text = logged(pairFile(with: "probes: { db: { \(keys) } }"))
    #expect(text.hasPrefix("baton.yaml:5:") && !text.contains("sesame"), "\(text)")
  }

  @Test func `a command that lacks its commas is accepted, and its warnings name the program alone`() throws {
    let configuration = try parse(pairFile(with: "hooks: { master: [/bin/true joe sesame] }"))
    let said = HostFiles.check(configuration, at: "/missing").map(\.description).joined()
    #expect(said.contains("/bin/true") && !said.contains("sesame"), "\(said)")
  }

  @Test func `a misspelt key is told in full`() {
    let file = pairFile(with: "premept: false")
    #expect([logged(file)] == complaints(about: file))
  }

  @Test(arguments: ["postgres://a:sesame@localhost/b", "a:sesame@tcp(db:3306)/b", "host=db password=sesame"])
  func `not even check repeats a connection string`(target: String) {
    let said = complaints(about: pairFile(with: "probes: { db: { postgres: '\(target)' } }"))
    #expect(said.count == 1 && !said.joined().contains("sesame"))
  }
}
