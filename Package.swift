// swift-tools-version: 6.2
import PackageDescription

// The map of Baton, from the ground up. Imports point downwards only, and `make check` proves that each target imports just what is
// named here.

// Each compiler has warnings of its own, so they are errors only with the one that CI uses.
#if compiler(>=6.3) && compiler(<6.4)
  let strict: [SwiftSetting] = [.treatAllWarnings(as: .error)]
#else
  let strict: [SwiftSetting] = []
#endif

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
let hummingbird: Target.Dependency = .product(name: "HummingbirdCore", package: "hummingbird")
let hummingbirdTLS: Target.Dependency = .product(name: "HummingbirdTLS", package: "hummingbird")
let argumentParser: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")

/// Optimising takes most of a release build's time, so targets that no failover waits for get less of it.
func settings(of target: String) -> [SwiftSetting] {
  switch target {
  case "Drill", "failover-drill", "Fuzzing", "Rehearsal", "Rollout", "Testbed":
    strict + [.unsafeFlags(["-Onone"], .when(configuration: .release))]
  case "baton", "ConfigFile", "ConfigText", "Control", "ControlServer", "Journal", "KeepalivedImport", "StatusServer":
    strict + [.unsafeFlags(["-Osize"], .when(configuration: .release))]
  default: strict
  }
}

/// A folder of targets.
struct Layer {
  let path: String

  func library(_ name: String, _ dependencies: [Target.Dependency] = [], embedding files: [String] = []) -> Target {
    let resources: [Resource] = files.map { .embedInCode($0) }
    return .target(
      name: name,
      dependencies: dependencies,
      path: "\(path)/\(name)",
      resources: resources,
      swiftSettings: settings(of: name)
    )
  }

  func system(_ name: String, pkgConfig: String, apt: String) -> Target {
    .systemLibrary(name: name, path: "\(path)/\(name)", pkgConfig: pkgConfig, providers: [.apt([apt])])
  }

  func program(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(
      name: name,
      dependencies: dependencies,
      path: "\(path)/\(name)",
      swiftSettings: settings(of: name)
    )
  }

  func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .testTarget(
      name: name,
      dependencies: dependencies,
      path: "\(path)/\(name)",
      exclude: exclude,
      swiftSettings: strict
    )
  }
}

let core = Layer(path: "Sources/Core")
let platform = Layer(path: "Sources/Platform")
let daemon = Layer(path: "Sources/Daemon")
let tools = Layer(path: "Sources/Tools")
let lab = Layer(path: "Sources/Lab")
let unit = Layer(path: "Tests/Unit")
let integration = Layer(path: "Tests/Integration")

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
    .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
  ],
  targets: [
    // Core decides, and is pure: time, randomness and I/O are handed in.
    core.library("Base"),  // addresses, time, text
    core.system("CSodium", pkgConfig: "libsodium", apt: "libsodium-dev"),
    core.library("Sodium", ["Base", "CSodium"]),  // HMAC and SHA-256
    core.library("Protocols", ["Base"]),  // codecs of the services' protocols
    core.library("Health", ["Base", "Protocols"]),  // probe verdicts
    core.library("Balancing", ["Base", "Health"]),  // virtual services
    core.library("VRRP", ["Base"]),
    core.library("Etcd", ["Base", "Protocols"]),  // etcd as arbiter
    core.library("Settings", ["Balancing", "Base", "BGP", "Etcd", "Health", "VRRP"]),
    core.library("Connections", ["Base", "BGP", "Settings"]),
    core.library("Heartbeats", ["Base", "Health", "Settings"]),  // records, sessions and failure detection
    core.library("Election", ["Base", "Etcd", "Health", "Heartbeats", "Settings", "VRRP"]),
    core.library("ConnectionFeed", ["Base", "Connections", "Election", "Heartbeats", "Settings"]),
    core.library("Wire", ["Base", "Connections", "Health", "Heartbeats", "Settings", "Sodium"]),  // the heartbeat codec
    core.library("Supervision", ["Base", "Election", "Settings"]),  // the guardian's decisions
    core.library("BGP", ["Base"]),
    core.library("Cloud", ["Base", "Settings"]),
    core.library("Outages", ["Base", "Election", "Health", "Heartbeats"]),  // who measures which outage
    core.library("Trees", ["Base"]),  // any Codable value as bytes or JSON
    core.library("Recording", ["Base", "Election", "Health", "Trees", "Wire"]),  // flight recordings

    // Platform speaks to Linux, and reads files and the control socket.
    .target(name: "CLinux", path: "Sources/Platform/CLinux"),
    platform.system("CNetlink", pkgConfig: "libnl-route-3.0", apt: "libnl-route-3-dev"),
    platform.system("CYAML", pkgConfig: "yaml-0.1", apt: "libyaml-dev"),
    platform.library("System", ["Base", "CLinux", logging]),  // POSIX wrappers
    platform.library(
      "LinuxNetwork",
      ["Balancing", "Base", "CLinux", "CNetlink", "Connections", "Health", "Settings", "System"]
    ),
    platform.library(
      "ConfigFile",
      [
        "Balancing", "Base", "BGP", "CLinux", "CYAML", "Etcd", "Health", "Protocols", "Settings", "Sodium", "System",
        "VRRP",
      ]
    ),
    platform.library("Control", ["Base", "Health", "System", "Trees"]),  // messages, reports and metrics
    platform.library("Listening", [nioCore]),  // shared by the servers

    // Daemon is batond: the agent and its three sibling processes.
    daemon.library(
      "Probes",
      [
        "Base", "CLinux", "Etcd", "Health", "LinuxNetwork", "Protocols", "System", nioCore, nioHTTP1, nioHTTP2,
        nioPosix, nioSSL, nioTLS,
      ]
    ),
    daemon.library(
      "Guardian",
      ["Base", "CLinux", "Control", "Election", "LinuxNetwork", "Supervision", "System", "VRRP", logging]
    ),
    daemon.library("Helper", ["Base", "CLinux", "ConfigFile", "Health", "Settings", "System"]),
    daemon.library(
      "Journal",
      [
        "Balancing", "Base", "BGP", "CLinux", "Cloud", "ConfigFile", "Connections", "Control", "Election", "Guardian",
        "Health", "Heartbeats", "LinuxNetwork", "Outages", "Probes", "Recording", "Settings", "System", logging,
        nioCore,
        nioPosix,
      ]
    ),
    daemon.library(
      "ControlServer",
      [
        "Base", "BGP", "Cloud", "ConfigFile", "Connections", "Control", "Election", "Health", "Heartbeats", "Journal",
        "LinuxNetwork", "Listening", "Probes", "Recording", "Settings", "System", nioCore, nioPosix,
      ]
    ),
    daemon.library(
      "Agent",
      [
        "Balancing", "Base", "BGP", "CLinux", "Cloud", "ConfigFile", "ConnectionFeed", "Connections", "Control",
        "ControlServer",
        "Election", "Etcd", "Guardian", "Health", "Heartbeats", "Journal", "LinuxNetwork", "Outages", "Probes",
        "Recording", "Settings", "Speaker", "Supervision", "System", "VRRP", "Wire", logging, nioCore, nioPosix,
      ]
    ),
    daemon.library("Speaker", ["Base", "BGP", "CLinux", "System"]),
    daemon.program(
      "batond",
      [
        "Agent", "Base", "CLinux", "ConfigFile", "Control", "Guardian", "Helper", "LinuxNetwork", "Probes", "Sodium",
        "Speaker", "System", logging,
      ]
    ),

    // Tools are the command line and the web server.
    tools.library("ConfigText", ["Balancing", "Base", "BGP", "ConfigFile", "Etcd", "Health", "Settings", "VRRP"]),
    tools.library("KeepalivedImport", ["Base", "Settings"]),
    tools.program(
      "baton",
      [
        "Balancing", "Base", "BGP", "ConfigFile", "ConfigText", "Control", "Health", "KeepalivedImport", "LinuxNetwork",
        "Rehearsal", "Rollout", "Settings", "Sodium", "System", argumentParser,
      ]
    ),
    tools.library(
      "StatusServer",
      [
        "Base", "ConfigFile", "Control", "Listening", "Sodium", "System", httpTypes, hummingbird, hummingbirdTLS,
        logging, nioCore, nioHTTP1, nioHTTPTypes, nioPosix, nioSSL,
      ],
      embedding: ["Page/page.css", "Page/page.js", "Page/actions.css", "Page/actions.js", "openapi.json"]
    ),
    tools.library("Rollout", ["Base", "CLinux", "ConfigFile", "Control", "Health", "Settings", "System"]),
    tools.library("Rehearsal", ["Base", "Control", "Health", "Rollout", "Settings", "System"]),  // baton drill
    tools.program(
      "baton-web",
      ["Base", "ConfigFile", "Control", "Sodium", "StatusServer", "System", argumentParser, logging]
    ),

    // Lab drills, simulates and fuzzes. Nothing of it is shipped.
    lab.library("Testbed", ["Base", "CLinux", "System"]),  // hosts and a switch as network namespaces
    lab.library("Drill", ["Base", "CLinux", "Control", "Election", "Heartbeats", "Settings", "System", "Testbed"]),
    // It names the programs that it drills, so one build brings all three.
    lab.program(
      "failover-drill",
      ["Base", "baton", "batond", "Drill", "Election", "Settings", "Testbed", argumentParser]
    ),
    lab.library(
      "Simulation",
      [
        "Base", "ConfigFile", "ConnectionFeed", "Connections", "Election", "Etcd", "Health", "Heartbeats", "Outages",
        "Settings", "Supervision", "Wire",
      ],
      embedding: ["Judge/exceptions.txt"]
    ),
    lab.program("simulate", ["Base", "Election", "Recording", "Simulation", "System", argumentParser]),
    lab.library(
      "Fuzzing",
      [
        "Agent", "Base", "BGP", "Cloud", "ConfigFile", "ConfigText", "Connections", "Control", "Election", "Etcd",
        "Guardian", "Health", "Heartbeats", "Journal", "KeepalivedImport", "LinuxNetwork", "Probes", "Protocols",
        "Recording", "Settings", "Simulation", "Sodium", "Speaker", "StatusServer", "System", "VRRP", "Wire", nioCore,
        nioEmbedded,
      ]
    ),

    // Unit tests need no daemon.
    unit.tests("BGPTests", ["Base", "BGP"]),
    unit.tests("BalancingTests", ["Balancing", "Base", "Health"]),
    unit.tests("CloudTests", ["Base", "Cloud", "Settings"]),
    unit.tests(
      "CompatibilityTests",
      [
        "Agent", "Balancing", "Base", "baton", "Cloud", "ConfigFile", "Connections", "Control", "Election", "Guardian",
        "Heartbeats", "Journal", "Outages", "Probes", "StatusServer", "System", "Wire",
      ],
      exclude: ["Inputs", "Names", "Releases", "keep-release"]
    ),
    unit.tests(
      "ConfigurationTests",
      [
        "Balancing", "Base", "BGP", "ConfigFile", "ConfigText", "Election", "Health", "Protocols", "Settings", "System",
        "VRRP",
      ]
    ),
    unit.tests("ConnectionsTests", ["Balancing", "Base", "Connections", "Settings"]),
    unit.tests(
      "ControlTests",
      ["Base", "baton", "ConfigFile", "ConfigText", "Control", "Journal", "Settings", "System", argumentParser]
    ),
    unit.tests(
      "DocumentTests",
      [
        "Agent", "Balancing", "Base", "baton", "Cloud", "ConfigFile", "Connections", "Control", "ControlServer",
        "Election", "Guardian", "Health", "Heartbeats", "Journal", "Outages", "Probes", "Settings", "System", "Wire",
      ]
    ),
    unit.tests(
      "ElectionTests",
      ["Base", "BGP", "ConfigFile", "Election", "Etcd", "Health", "Heartbeats", "Settings", "Simulation", "VRRP"]
    ),
    unit.tests("EtcdTests", ["Base", "Etcd"]),
    unit.tests("FuzzingTests", ["Fuzzing", "Simulation"], exclude: ["Corpus"]),
    unit.tests("HealthTests", ["Base", "Health", "Protocols"]),
    unit.tests(
      "KeepalivedImportTests",
      ["Base", "ConfigFile", "KeepalivedImport"],
      exclude: ["Samples", "words-in-use.tsv"]
    ),
    unit.tests("OutagesTests", ["Base", "Election", "Health", "Outages"]),
    unit.tests("ProtocolsTests", ["Protocols"]),
    unit.tests("RecordingTests", ["Base", "Election", "Health", "Recording", "Simulation", "Trees"]),
    unit.tests("RehearsalTests", ["Base", "ConfigFile", "Control", "Rehearsal", "Rollout", "Settings", "System"]),
    unit.tests("RolloutTests", ["Base", "ConfigFile", "Control", "Rollout", "Settings", "System"]),
    unit.tests("SimulationTests", ["Base", "Election", "Settings", "Simulation"], exclude: ["Scenarios"]),
    unit.tests("SodiumTests", ["Sodium"]),
    unit.tests(
      "StatusServerTests",
      [
        "Base", "ConfigFile", "Control", "StatusServer", httpTypes, hummingbird, nioConcurrency, nioCore, nioEmbedded,
        nioHTTP1, nioHTTPTypes,
      ]
    ),
    unit.tests("SupervisionTests", ["Base", "Election", "Supervision"]),
    unit.tests("VRRPTests", ["Base", "VRRP"]),
    unit.tests(
      "WireTests",
      ["Balancing", "Base", "BGP", "Connections", "Election", "Health", "Heartbeats", "Protocols", "Settings", "Wire"]
    ),

    // Integration tests run daemons and servers in network namespaces. Tests/System has the suites that are scripts.
    integration.tests(
      "AgentTests",
      [
        "Agent", "Balancing", "Base", "BGP", "CLinux", "ConfigFile", "Control", "ControlServer", "Election", "Etcd",
        "Guardian", "Health", "Heartbeats", "Journal", "LinuxNetwork", "Outages", "Probes", "Recording", "Settings",
        "Speaker", "StatusServer", "System", "Testbed", "Wire", logging, nioConcurrency, nioCore, nioEmbedded, nioPosix,
      ]
    ),
    integration.tests("DrillTests", ["Base", "Drill", "Election", "Settings"]),
    integration.tests(
      "GuardianTests",
      ["Base", "batond", "Control", "guarded-program", "Guardian", "Supervision", "System", "Testbed"]
    ),
    integration.tests("HelperTests", ["ConfigFile", "Helper", "System"]),
    integration.tests(
      "LinuxNetworkTests",
      ["Balancing", "Base", "CLinux", "CNetlink", "Connections", "LinuxNetwork", "System", "Testbed"]
    ),
    integration.tests(
      "NamespaceTests",
      ["Base", "Control", "Drill", "Election", "Recording", "Settings", "System", "Testbed"]
    ),
    integration.tests(
      "ProbesTests",
      ["Base", "CLinux", "Etcd", "Health", "Probes", "Protocols", "System", "Testbed", nioCore, nioEmbedded, nioPosix]
    ),
    integration.tests("SystemTests", ["Base", "CLinux", "LinuxNetwork", "System", "Testbed"]),
    integration.tests("TrackersTests", ["Base", "CLinux", "Health", "Probes", "Testbed", nioCore, nioPosix]),
    integration.program("guarded-program", ["Agent", "Base", "Guardian", "LinuxNetwork", "Probes", "System", logging]),
  ]
)

// The fuzzer brings its own main and links with its runtime only, so it is there for `make fuzz` alone.
if Context.environment["BATON_FUZZ"] != nil {
  package.targets.append(
    .executableTarget(
      name: "fuzz",
      dependencies: ["Fuzzing"],
      path: "Sources/Lab/fuzz",
      swiftSettings: strict + [.unsafeFlags(["-parse-as-library"])]
    )
  )
}
