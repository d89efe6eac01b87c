// Tests spell the words of a report as a daemon sends them, which also checks the constants.

import Control

extension GroupNodeReport.Role: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension GroupReport.Safety: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension ProbePeersReport.Rule: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension ProbeReport.Consequence: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension ProbeReport.Kind: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension ProbeReport.Outcome: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}

extension ProviderReport.Fault.Kind: ExpressibleByStringLiteral {
  package init(stringLiteral word: String) { self.init(rawValue: word) }
}
