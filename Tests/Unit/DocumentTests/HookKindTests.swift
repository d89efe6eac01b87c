import Control
import Settings
import Testing

@Suite("Kinds of hooks")
struct HookKindTests {
  @Test func `reports treat each hook as the settings do`() {
    for hook in Hook.allCases { #expect(HookReport.Kind(rawValue: hook.rawValue).isAwaited == hook.isAwaited) }
    #expect(HookReport.Kind.master.rawValue == Hook.master.rawValue)
    #expect(HookReport.Kind.beforePromote.rawValue == Hook.beforePromote.rawValue)
  }
}
