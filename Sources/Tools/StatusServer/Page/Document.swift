// The whole document around the parts: style and script are in it, and nothing else may be loaded or run.

import FoundationEssentials
import Sodium

/// The page as a browser gets it.
enum Document {
  private static let style = HTML(
    stringLiteral: String(decoding: PackageResources.page_css + PackageResources.actions_css, as: UTF8.self)
  )
  private static let script = HTML(
    stringLiteral: String(decoding: PackageResources.page_js + PackageResources.actions_js, as: UTF8.self)
  )

  static func html(_ page: Page) -> HTML {
    """
    <!doctype html>
    <html lang="en"><head><meta charset="utf-8"><title>\(page.title)</title>\
    <meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,">\
    <style>\(style)</style></head>
    <body><p id="lost" role="alert" hidden></p><main>\(page.parts.map(\.html))</main><script>\(script)</script></body></html>

    """
  }

  /// What a browser may do with the page (Content Security Policy, level 3): the style and the script that it came with
  /// are known by their digests.
  static let policy = """
    default-src 'none'; style-src '\(digest(style))'; script-src '\(digest(script))'; connect-src 'self'; img-src data:; \
    base-uri 'none'; form-action 'none'; frame-ancestors 'none'
    """

  private static func digest(_ content: HTML) -> String {
    "sha256-" + Data(Digest(sha256: content.text).bytes).base64EncodedString()
  }
}
