// swift-tools-version: 6.2
import PackageDescription

// One look at the layers, from the ground up; arrows point down only, and `make check` proves that each target imports just
// what is named here. What decides is pure: it imports nothing but the standard library and its like (Wire: and Sodium).

let strict: [SwiftSetting] = [.treatAllWarnings(as: .error)]
// Docs/Decisions/0049-price-of-a-heartbeat.md
let hotCodeTogether: LinkerSetting = .unsafeFlags(
  [
    "-use-ld=lld", "-Xlinker", "--no-warn-symbol-ordering",
    "-Xlinker", "--symbol-ordering-file=\(Context.packageDirectory)/etc/hot-functions.txt",
  ],
  .when(configuration: .release)
)

let nioConcurrency: Target.Dependency = .product(name: "NIOConcurrencyHelpers", package: "swift-nio")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioEmbedded: Target.Dependency = .product(name: "NIOEmbedded", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioHTTP2: Target.Dependency = .product(name: "NIOHTTP2", package: "swift-nio-http2")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let httpTypes: Target.Dependency = .product(name: "HTTPTypes", package: "swift-http-types")
let nioHTTPTypes: Target.Dependency = .product(name: "NIOHTTPTypes", package: "swift-nio-extras")
// swift-configuration has a module of the same name as one here. async-http-client brings it into the package graph whatever
// Hummingbird's traits are, and an alias reaches it only through the trait ConfigurationSupport, which is on for that reason.
let aliases = ["Configuration": "SwiftConfiguration"]
let hummingbird: Target.Dependency = .product(
  name: "HummingbirdCore",
  package: "hummingbird",
  moduleAliases: aliases
)
let hummingbirdTLS: Target.Dependency = .product(
  name: "HummingbirdTLS",
  package: "hummingbird",
  moduleAliases: aliases
)
let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")

func library(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name, dependencies: dependencies, swiftSettings: strict)
}

func executable(_ name: String, _ dependencies: [Target.Dependency], linked: [LinkerSetting] = []) -> Target {
  .executableTarget(name: name, dependencies: dependencies, swiftSettings: strict, linkerSettings: linked)
}

func tests(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .testTarget(
    name: name + "Tests",
    dependencies: [.target(name: name)] + dependencies,
    swiftSettings: strict
  )
}

let package = Package(
  name: "baton",
  products: [
    .executable(name: "batond", targets: ["batond"]),
    .executable(name: "baton", targets: ["baton"]),
    .executable(name: "baton-web", targets: ["baton-web"]),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
    .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0"),
    .package(url: "https://github.com/apple/swift-nio-extras", exact: "1.35.2"),
    .package(
      url: "https://github.com/hummingbird-project/hummingbird",
      exact: "2.28.1",
      traits: ["ConfigurationSupport"]
    ),
  ],
  targets: [
    // The ground floor: words without a system, and the system without words.
    library("Vocabulary"),
    .target(name: "CLinux"),
    library("System", ["Vocabulary", "CLinux", logging]),
    .systemLibrary(name: "CSodium", pkgConfig: "libsodium", providers: [.apt(["libsodium-dev"])]),
    library("Sodium", ["Vocabulary", "CSodium"]),

    // What decides: pure.
    library("Health", ["Vocabulary"]),
    library("Balancing", ["Health", "Vocabulary"]),
    library("VRRP", ["Vocabulary"]),
    library("Arbitration", ["Health", "Vocabulary"]),
    library("Election", ["Arbitration", "Balancing", "Health", "VRRP", "Vocabulary"]),
    library("Supervision", ["Election", "Vocabulary"]),
    library("Execution", ["Election", "Vocabulary"]),
    library("Wire", ["Election", "Vocabulary", "Sodium"]),
    library("Telemetry", ["Vocabulary"]),
    library("KeepalivedImport", ["Vocabulary"]),
    library("Recording", ["Election", "Health", "Wire", "Vocabulary"]),

    // What touches the world.
    .systemLibrary(name: "CNetlink", pkgConfig: "libnl-route-3.0", providers: [.apt(["libnl-route-3-dev"])]),
    .systemLibrary(name: "CNetfilter"),
    .systemLibrary(name: "CYAML", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),
    library("LinuxNetwork", ["Balancing", "System", "Vocabulary", "CLinux", "CNetlink", "CNetfilter"]),
    library(
      "Configuration",
      ["Arbitration", "Balancing", "Election", "Health", "VRRP", "Wire", "System", "Vocabulary", "CLinux", "CYAML"]
    ),
    library("Control", ["Telemetry", "System", "Vocabulary"]),
    library(
      "Probes",
      [
        "Arbitration", "Health", "LinuxNetwork", "System", "Vocabulary", "CLinux", nioCore, nioPosix, nioHTTP1,
        nioHTTP2,
        nioTLS, nioSSL,
      ]
    ),

    // What outlives the agent: small, and without an event loop.
    library(
      "Guardian",
      ["Supervision", "Election", "VRRP", "Control", "LinuxNetwork", "System", "Vocabulary", "CLinux", logging]
    ),

    // What has rights, and uses them for the others.
    library("Helper", ["Configuration", "Election", "Health", "System", "Vocabulary", "CLinux"]),

    // What brings them together.
    library(
      "Agent",
      [
        "Arbitration", "Balancing", "Election", "Execution", "Health", "Supervision", "VRRP", "Wire", "Telemetry",
        "Recording",
        "Configuration", "Control", "LinuxNetwork", "Probes", "Guardian", "System", "Vocabulary", "CLinux", nioCore,
        nioPosix, logging,
      ]
    ),
    executable(
      "batond",
      [
        "Agent", "Guardian", "Helper", "Probes", "Configuration", "Control", "LinuxNetwork", "System", "Vocabulary",
        "CLinux", "Sodium", logging,
      ],
      linked: [hotCodeTogether]
    ),
    // What a host is like, for the command line.
    library("Survey", ["Configuration", "Election", "LinuxNetwork", "System", "Vocabulary"]),
    executable(
      "baton",
      [
        "Configuration", "Control", "KeepalivedImport", "LinuxNetwork", "Sodium", "Survey", "System", "Vocabulary",
        argumentParser,
      ]
    ),

    // The status over HTTP: a program that reads the control socket and has no part in anything else.
    .target(
      name: "StatusServer",
      dependencies: [
        "Configuration", "Control", "System", "Vocabulary", "Sodium", httpTypes, hummingbird, hummingbirdTLS, logging,
        nioCore,
        nioHTTPTypes, nioPosix, nioSSL,
      ],
      resources: [.embedInCode("Page/page.css"), .embedInCode("Page/page.js"), .embedInCode("openapi.json")],
      swiftSettings: strict
    ),
    executable(
      "baton-web",
      ["Configuration", "Control", "Sodium", "StatusServer", "System", "Vocabulary", argumentParser, logging]
    ),

    // The failover drill: two hosts, a client and a switch as network namespaces.
    library("Drill", ["Election", "Control", "Vocabulary", "CLinux"]),
    // It names the programs that it drills, so one build brings all three.
    executable("failover-drill", ["batond", "baton", "Drill", "Election", "Vocabulary", argumentParser]),

    // The simulation: clusters of real nodes in virtual time.
    library(
      "Simulation",
      ["Arbitration", "Election", "Execution", "Health", "Supervision", "Wire", "Configuration", "Vocabulary"]
    ),
    executable("simulate", ["Simulation", "Recording", "Election", "System", "Vocabulary", argumentParser]),

    // The decoders of bytes from outside, each as one function that a fuzzer or a test feeds.
    library(
      "Fuzzing",
      [
        "Agent", "Arbitration", "Election", "Health", "VRRP", "Wire", "Configuration", "Control", "Guardian",
        "KeepalivedImport", "LinuxNetwork", "Probes", "Recording", "Simulation", "StatusServer", "System",
        "Vocabulary", "Sodium", nioCore, nioEmbedded,
      ]
    ),
    .testTarget(
      name: "FuzzingTests",
      dependencies: ["Fuzzing", "Simulation"],
      exclude: ["Corpus"],
      swiftSettings: strict
    ),

    tests("System", ["Vocabulary", "LinuxNetwork", "CLinux", "Drill"]),
    tests("Arbitration", ["Health", "Vocabulary"]),
    tests("Health", ["Vocabulary"]),
    tests("Balancing", ["Health", "Vocabulary"]),
    tests("VRRP", ["Vocabulary"]),
    tests("Election", ["Arbitration", "Health", "Simulation", "VRRP", "Vocabulary"]),
    tests("Execution", ["Election", "Vocabulary"]),
    tests("Supervision", ["Election", "Vocabulary"]),
    tests("Wire", ["Balancing", "Election", "Health", "Vocabulary"]),
    tests("Sodium"),
    tests("Telemetry", ["Vocabulary"]),
    tests("Recording", ["Election", "Health", "Simulation", "Vocabulary"]),
    tests("Configuration", ["Balancing", "Election", "Health", "VRRP", "Wire", "System", "Vocabulary"]),
    .testTarget(
      name: "KeepalivedImportTests",
      dependencies: ["KeepalivedImport", "Configuration", "Vocabulary"],
      exclude: ["Samples", "words-in-use.tsv"],
      swiftSettings: strict
    ),
    .testTarget(
      name: "SimulationTests",
      dependencies: ["Simulation", "Election", "Vocabulary"],
      exclude: ["Scenarios"],
      swiftSettings: strict
    ),
    tests("StatusServer", ["Control", "Telemetry", "Vocabulary", httpTypes, hummingbird, nioConcurrency, nioCore]),
    tests("Control", ["baton", "Configuration", "Survey", "Telemetry", "System", "Vocabulary", argumentParser]),
    tests("LinuxNetwork", ["Balancing", "System", "Vocabulary", "CNetlink", "CNetfilter", "CLinux"]),
    .testTarget(
      name: "TrackersTests",
      dependencies: ["Probes", "Health", "Vocabulary", "CLinux", nioCore, nioPosix],
      swiftSettings: strict
    ),
    tests(
      "Probes",
      ["Arbitration", "Health", "System", "Vocabulary", "CLinux", "Drill", nioCore, nioPosix, nioEmbedded]
    ),
    tests(
      "Agent",
      [
        "Arbitration", "Balancing", "baton", "Configuration", "Control", "Drill", "Election", "Guardian", "Health",
        "LinuxNetwork", "Probes", "Recording", "Wire", "System", "Vocabulary", "CLinux", nioConcurrency, nioCore,
        nioEmbedded, nioPosix, logging,
      ]
    ),
    // An agent that does nothing but what its guardian sees of it.
    .executableTarget(
      name: "guarded-program",
      dependencies: ["Agent", "Guardian", "LinuxNetwork", "Probes", "System", "Vocabulary", logging],
      path: "Tests/GuardedProgram",
      swiftSettings: strict
    ),
    tests(
      "Guardian",
      ["guarded-program", "batond", "Supervision", "Control", "System", "Vocabulary", "Drill"]
    ),
    .testTarget(
      name: "NamespaceTests",
      dependencies: ["Drill", "Recording", "Election", "Control", "Vocabulary"],
      swiftSettings: strict
    ),
    // Compares the tables of the documents with the code.
    .testTarget(
      name: "DocumentTests",
      dependencies: [
        "Agent", "Balancing", "baton", "Configuration", "Control", "Election", "Guardian", "Health", "Probes",
        "System", "Vocabulary", "Wire",
      ],
      swiftSettings: strict
    ),
    // Reads what earlier releases wrote, and looks for their names in the code.
    .testTarget(
      name: "CompatibilityTests",
      dependencies: [
        "Agent", "Balancing", "baton", "Configuration", "Control", "Election", "Guardian", "Probes", "StatusServer",
        "System", "Vocabulary", "Wire",
      ],
      exclude: ["Inputs", "Releases", "keep-release"],
      swiftSettings: strict
    ),
    tests("Drill", ["Election", "Vocabulary"]),
    tests("Helper", ["System"]),
  ]
)

// The fuzzer brings its own main and links with its runtime only, so it is there for `make fuzz` alone.
if Context.environment["BATON_FUZZ"] != nil {
  package.targets.append(
    .executableTarget(
      name: "fuzz",
      dependencies: ["Fuzzing"],
      swiftSettings: strict + [.unsafeFlags(["-parse-as-library"])]
    )
  )
}
