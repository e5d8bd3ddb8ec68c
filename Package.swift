// swift-tools-version: 6.2
import PackageDescription

// This file is the only declaration of the module graph. Each list matches a folder of Sources, and each entry names
// the modules that it may import.

let support: [Target] = [
    module("Support/Basics", []),
    module("Support/JSON", ["Basics"]),
    module("Support/RE2", []),
    module("Support/XML", []),
    module("Support/YAML", ["CYAML"]),
    module("Support/Cryptography", ["COpenSSL"]),
    .target(name: "CDatagram", path: "Sources/Support/CDatagram", cSettings: CompilerSettings.developmentC),
    .target(name: "CXDP", path: "Sources/Support/CXDP", cSettings: CompilerSettings.developmentC),
    .target(
        name: "COpenSSL", path: "Sources/Support/COpenSSL",
        linkerSettings: [.linkedLibrary("ssl"), .linkedLibrary("crypto")]),
    .systemLibrary(
        name: "CSQLite", path: "Sources/Support/CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
    .systemLibrary(
        name: "CYAML", path: "Sources/Support/CYAML", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),
    .systemLibrary(name: "CZlib", path: "Sources/Support/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    module("Support/Files", ["Basics"]),
]

let runtime: [Target] = [
    module("Runtime/Metrics", ["Basics"]),
    module(
        "Runtime/ServerRuntime",
        [
            "Basics", "CDatagram", "JSON", "Metrics", "Settings", "Logging", "NIOCore", "NIOPosix", "ServiceLifecycle",
            "SystemPackage", "UnixSignals",
        ]),
    module("Runtime/Settings", ["Basics", "DNSWire", "Files", "TLS", "YAML", "Logging", "NIOCore"]),
    module(
        "Runtime/Telemetry",
        [
            "Basics", "DNSServer", "DNSWire", "HTTPClient", "HTTPServer", "JSON", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "ServiceLifecycle",
            "SystemPackage",
        ]),
]

let networking: [Target] = [
    module(
        "Networking/DNSConnections",
        [
            "Basics", "DNSClient", "DNSWire", "TLS", "DequeModule", "NIOCore", "NIOHPACK", "NIOHTTP1", "NIOHTTP2",
            "NIOPosix",
        ]),
    module("Networking/DNSClient", ["Basics", "DNSWire", "Settings", "TLS", "NIOCore", "NIOPosix"]),
    module("Networking/GRPC", ["Basics", "NIOCore", "NIOHPACK", "NIOHTTP2", "NIOPosix"]),
    module("Networking/HTTPClient", ["Basics", "TLS", "NIOCore", "NIOHTTP1", "NIOPosix"]),
    module(
        "Networking/HTTPServer",
        ["Basics", "CZlib", "JSON", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "ServiceLifecycle"]),
    module("Networking/Memberlist", ["Basics", "Cryptography"]),
    module("Networking/RESP", ["Basics", "DequeModule", "NIOCore", "NIOPosix"]),
    module("Networking/TLS", ["COpenSSL", "NIOCore"]),
]

/// The modules at the top level of Sources.
let core: [Target] = [
    module("DNSWire", ["Basics"]),
    module("RegistryStore", ["Basics", "Cryptography", "DNSWire", "JSON", "DequeModule"]),
    module(
        "Replication",
        [
            "Basics", "Cryptography", "DNSClient", "DNSWire", "Files", "Memberlist", "RegistryStore", "DequeModule",
            "Logging", "NIOCore", "NIOPosix",
        ]),
    module(
        "HTTPAdmin",
        [
            "APISupport", "Basics", "DNSWire", "GRPC", "HTTPServer", "HealthChecks", "JSON", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "SourceAttributes", "Logging", "ServiceLifecycle",
        ],
        exclude: ["Description/openapi.yaml"]),
]

let dns: [Target] = [
    module(
        "DNS/KubernetesDNS",
        [
            "Catalogs", "DNSServer", "DNSWire", "JSON", "KubernetesSource", "Metrics", "RegistryStore", "ServerRuntime",
            "Settings", "Logging", "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSTransfer",
        [
            "Basics", "DNSClient", "DNSServer", "DNSWire", "Files", "Metrics", "RegistryStore", "ServerRuntime",
            "Settings", "TSIG", "Logging", "NIOCore", "NIOPosix", "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSUpdate",
        ["Basics", "DNSServer", "DNSWire", "Metrics", "RegistryStore", "ServerRuntime", "Settings", "TSIG", "Logging"]),
    module(
        "DNS/DNSSEC",
        [
            "Basics", "Cryptography", "DNSServer", "DNSWire", "DNSZones", "Files", "Metrics", "ServerRuntime",
            "Settings", "Logging", "ServiceLifecycle",
        ]),
    module(
        "DNS/TSIG",
        ["Basics", "Cryptography", "DNSServer", "DNSWire", "Files", "Metrics", "ServerRuntime", "Settings", "Logging"]),
    module(
        "DNS/EncryptedDNS",
        [
            "APISupport", "Basics", "DNSServer", "DNSWire", "GRPC", "HTTPServer", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "TLS", "Logging", "NIOCore", "NIOPosix", "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSHosts",
        [
            "Basics", "DNSServer", "DNSWire", "Files", "Metrics", "ServerRuntime", "Settings", "Logging",
            "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSServer",
        [
            "Basics", "CDatagram", "CXDP", "Cryptography", "DNSClient", "DNSWire", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "SourceAttributes", "DequeModule", "Logging", "NIOCore", "NIOPosix",
            "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSForwarder",
        [
            "Basics", "CDatagram", "DNSClient", "DNSConnections", "DNSServer", "DNSWire", "Files", "Metrics",
            "RegistryStore", "ServerRuntime", "Settings", "TLS", "Logging", "NIOCore", "NIOPosix", "ServiceLifecycle",
        ]),
    module(
        "DNS/DNSZones",
        [
            "Basics", "DNSServer", "DNSWire", "Files", "Metrics", "ServerRuntime", "Settings", "Logging",
            "ServiceLifecycle",
        ]),
]

let storage: [Target] = [
    module("Storage/Backup", ["Basics", "Cryptography", "JSON"]),
    module(
        "Storage/EtcdStore",
        [
            "Basics", "EtcdMessages", "GRPC", "RegistryStore", "Settings", "SourceAttributes", "TLS", "DequeModule",
            "Logging", "NIOCore", "SwiftProtobuf",
        ]),
    module(
        "Storage/Persistence",
        [
            "Basics", "CSQLite", "DNSWire", "Files", "Metrics", "RegistryStore", "ServerRuntime", "Settings", "Logging",
            "ServiceLifecycle",
        ]),
    module("Storage/RedisStore", ["Basics", "DNSWire", "JSON", "RESP", "RegistryStore", "Settings", "TLS", "Logging"]),
    module(
        "Storage/RegistryService",
        [
            "APISupport", "Basics", "DNSServer", "DNSWire", "EtcdAPI", "EtcdStore", "GRPC", "HTTPAdmin",
            "HTTPServer", "Metrics", "RedisStore", "RegistryStore", "ServerRuntime", "Settings", "Logging",
            "ServiceLifecycle",
        ]),
]

let cluster: [Target] = [
    module(
        "Cluster/ClusterNode",
        [
            "Basics", "Catalogs", "Cryptography", "DNSServer", "Files", "HTTPAdmin", "HTTPServer", "HealthChecks",
            "Memberlist", "Metrics", "Persistence", "RegistryStore", "Replication", "ServerRuntime", "Settings",
            "Logging", "NIOCore", "ServiceLifecycle",
        ])
]

let health: [Target] = [
    module(
        "Health/HealthChecks",
        [
            "Basics", "Cryptography", "DNSWire", "Files", "GRPC", "HTTPClient", "JSON", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "TLS", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "ServiceLifecycle",
        ])
]

let apis: [Target] = [
    module(
        "APIs/Dashboard",
        [
            "APISupport", "Basics", "DNSWire", "HTTPServer", "JSON", "RegistryStore", "ServerRuntime",
            "ServiceLifecycle",
        ],
        exclude: ["Web"]),
    // Generated by scripts/generate-etcd-messages.sh, so the strict settings do not apply.
    .target(
        name: "EtcdMessages", dependencies: dependencies(["SwiftProtobuf"]), path: "Sources/APIs/EtcdMessages",
        exclude: ["etcd.proto"], swiftSettings: CompilerSettings.release),
    module(
        "APIs/AccessControl",
        [
            "APISupport", "Basics", "Cryptography", "DNSWire", "Files", "HTTPServer", "JSON", "Metrics",
            "RegistryStore", "ServerRuntime", "Settings", "Logging",
        ]),
    module(
        "APIs/ConsulAPI",
        [
            "APISupport", "Basics", "Files", "HTTPClient", "HTTPServer", "HealthChecks", "JSON", "Metrics", "RE2",
            "RegistryStore", "ServerRuntime", "Settings", "Logging", "NIOCore", "ServiceLifecycle",
        ]),
    module(
        "APIs/EtcdAPI",
        [
            "APISupport", "Basics", "EtcdMessages", "GRPC", "HTTPServer", "JSON", "Metrics", "RegistryStore",
            "ServerRuntime", "Settings", "NIOCore", "NIOPosix", "ServiceLifecycle", "SwiftProtobuf",
        ]),
    module(
        "APIs/EurekaAPI",
        [
            "APISupport", "Basics", "HTTPServer", "JSON", "Metrics", "RegistryStore", "ServerRuntime", "XML",
            "DequeModule",
        ]),
    module(
        "APIs/APISupport",
        [
            "Basics", "Files", "HTTPServer", "Metrics", "RegistryStore", "ServerRuntime", "Settings", "TLS", "Logging",
            "NIOCore", "ServiceLifecycle",
        ]),
    module(
        "APIs/Transfer",
        [
            "APISupport", "Backup", "Basics", "ConsulAPI", "DNSWire", "EtcdAPI", "HTTPAdmin", "HTTPServer",
            "HealthChecks", "JSON", "RegistryStore", "SourceAttributes",
        ]),
]

let discovery: [Target] = [
    module(
        "Discovery/Catalogs",
        [
            "APISupport", "Basics", "CDatagram", "HTTPAdmin", "HTTPClient", "HTTPServer", "HealthChecks", "JSON",
            "Metrics", "RegistryStore", "ServerRuntime", "Settings", "Logging", "ServiceLifecycle",
        ]),
    module(
        "Discovery/Publishing",
        ["Basics", "Catalogs", "HTTPClient", "JSON", "RegistryStore", "TLS", "Logging", "NIOHTTP1"]),
    module(
        "Discovery/DockerSource",
        [
            "Basics", "Catalogs", "DNSWire", "HTTPClient", "HealthChecks", "JSON", "Metrics", "Publishing", "RE2",
            "RegistryStore", "Settings", "TLS", "NIOCore", "NIOHTTP1", "NIOPosix",
        ]),
    module(
        "Discovery/FileSource",
        [
            "Basics", "Catalogs", "Files", "HealthChecks", "JSON", "RegistryStore", "ServerRuntime", "Settings", "YAML",
            "Logging",
        ]),
    module(
        "Discovery/KubernetesSource",
        [
            "Basics", "Catalogs", "Files", "HTTPClient", "JSON", "RegistryStore", "Settings", "SourceAttributes", "TLS",
            "YAML", "NIOCore", "NIOHTTP1",
        ]),
    module(
        "Discovery/RegistryMirrors",
        ["Basics", "Catalogs", "EurekaAPI", "HTTPClient", "JSON", "RegistryStore", "Settings", "Logging", "NIOHTTP1"]),
    module(
        "Discovery/SSDPSource",
        [
            "APISupport", "Basics", "Catalogs", "Files", "HTTPServer", "JSON", "Metrics", "RegistryStore", "Settings",
            "NIOCore", "NIOPosix",
        ]),
    module("Discovery/SourceAttributes", ["Basics", "JSON", "RegistryStore"]),
]

let client: [Target] = [
    .target(
        name: "RegistryClient",
        dependencies: dependencies(["Basics", "HTTPClient", "JSON", "TLS", "NIOCore", "NIOHTTP1"]) + [
            .product(
                name: "ServiceLifecycle", package: "swift-service-lifecycle",
                condition: .when(traits: ["ServiceLifecycle"]))
        ],
        path: "Sources/Client/RegistryClient", swiftSettings: CompilerSettings.standard),
    module(
        "Client/CLI",
        [
            "AccessControl", "Backup", "Basics", "ClusterNode", "Cryptography", "DNSClient", "DNSConnections", "DNSSEC",
            "DNSWire", "DockerSource", "Files", "HTTPAdmin", "HTTPClient", "HTTPServer", "JSON", "Memberlist",
            "Persistence", "RegistryClient", "RegistryStore", "Replication", "ServerRuntime", "Settings", "TLS", "TSIG",
            "Transfer", "ArgumentParser", "NIOCore", "NIOHTTP1", "NIOPosix", "Subprocess", "UnixSignals",
        ]),
    module(
        "Client/LegacyCLI",
        [
            "Basics", "CLI", "Catalogs", "ClusterNode", "DNSWire", "DockerSource", "HTTPClient", "HealthChecks", "JSON",
            "Publishing", "RegistryStore", "SSDPSource", "ServerRuntime", "Settings", "Logging", "NIOCore", "NIOPosix",
        ]),
]

let executable = Target.executableTarget(
    name: "regdns",
    dependencies: dependencies(
        [
            "APISupport", "AccessControl", "Basics", "CLI", "ClusterNode", "ConsulAPI", "Cryptography", "DNSClient",
            "DNSForwarder", "DNSHosts", "DNSSEC", "DNSServer", "DNSTransfer", "DNSUpdate", "DNSWire", "DNSZones",
            "Dashboard", "EncryptedDNS", "EtcdAPI", "EtcdStore", "EurekaAPI", "Files", "GRPC", "HTTPAdmin",
            "HTTPClient", "HTTPServer", "HealthChecks", "JSON", "KubernetesDNS", "LegacyCLI", "Persistence",
            "RegistryService", "RegistryStore", "ServerRuntime", "Settings", "TSIG", "Telemetry", "Transfer",
            "ArgumentParser", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "UnixSignals",
        ] + discovery.map(\.name)),
    swiftSettings: CompilerSettings.sizeOptimized)

let testTargets: [Target] = [
    .target(
        name: "RegdnsTestKit",
        dependencies: dependencies(["Basics", "RegistryStore", "NIOCore", "NIOPosix", "Subprocess", "SystemPackage"]),
        path: "Tests/TestKit", swiftSettings: CompilerSettings.standard),
    testSupport(
        "Simulation",
        [
            "APISupport", "Basics", "ConsulAPI", "DNSWire", "EtcdAPI", "EurekaAPI", "HTTPAdmin", "HTTPServer",
            "HealthChecks", "Memberlist", "RegdnsTestKit", "RegistryStore", "Replication", "Logging",
        ], exclude: ["README.md"]),
    tests(
        "AccessControlTests",
        ["APISupport", "AccessControl", "Cryptography", "HTTPServer", "RegdnsTestKit", "RegistryStore", "Logging"]),
    tests("BackupTests", ["Backup"]),
    tests("BasicsTests", ["Basics"]),
    tests(
        "CatalogsTests",
        [
            "Basics", "Catalogs", "DNSWire", "DockerSource", "FileSource", "HealthChecks", "JSON", "KubernetesSource",
            "Publishing", "RegdnsTestKit", "RegistryMirrors", "RegistryStore", "SSDPSource", "Settings", "Logging",
            "NIOCore", "NIOHTTP1", "NIOPosix",
        ]),
    tests(
        "ConsulAPITests",
        [
            "APISupport", "ConsulAPI", "DNSWire", "HTTPAdmin", "HTTPServer", "HealthChecks", "JSON", "RE2",
            "RegdnsTestKit", "RegistryStore", "ServerRuntime", "Settings", "Logging",
        ]),
    tests("CryptographyTests", ["Cryptography", "RegdnsTestKit"]),
    tests(
        "DNSServerTests",
        [
            "Basics", "DNSClient", "DNSForwarder", "DNSHosts", "DNSServer", "DNSWire", "DNSZones", "RegdnsTestKit",
            "RegistryStore", "SourceAttributes", "Logging", "NIOCore", "NIOPosix",
        ]),
    tests("DNSWireTests", ["DNSWire", "RegdnsTestKit"]),
    tests(
        "DashboardTests",
        [
            "APISupport", "DNSWire", "Dashboard", "EurekaAPI", "HTTPAdmin", "HTTPServer", "HealthChecks", "JSON",
            "RegdnsTestKit", "RegistryStore", "ServerRuntime", "Logging",
        ]),
    tests(
        "EtcdAPITests",
        [
            "APISupport", "Basics", "DNSWire", "EtcdAPI", "EtcdMessages", "GRPC", "HTTPServer", "JSON", "RegdnsTestKit",
            "RegistryStore", "Logging", "NIOCore", "NIOEmbedded", "NIOPosix", "ServiceLifecycle", "SwiftProtobuf",
        ]),
    tests(
        "EtcdStoreTests",
        [
            "Basics", "DNSWire", "EtcdAPI", "EtcdMessages", "EtcdStore", "GRPC", "HTTPServer", "RegdnsTestKit",
            "RegistryStore", "TLS", "Logging", "NIOCore", "NIOPosix", "SwiftProtobuf",
        ]),
    tests(
        "EurekaAPITests",
        [
            "APISupport", "DNSWire", "EurekaAPI", "HTTPAdmin", "HTTPServer", "HealthChecks", "JSON", "Metrics",
            "RegdnsTestKit", "RegistryStore", "XML", "Logging",
        ]),
    tests(
        "GRPCTests", ["Basics", "GRPC", "RegdnsTestKit", "NIOCore", "NIOEmbedded", "NIOHPACK", "NIOHTTP2", "NIOPosix"]),
    tests(
        "HTTPAdminTests",
        [
            "APISupport", "DNSWire", "HTTPAdmin", "HTTPServer", "HealthChecks", "JSON", "Metrics", "RegdnsTestKit",
            "RegistryStore", "ServerRuntime", "Logging",
        ]),
    tests(
        "HTTPClientTests",
        ["HTTPClient", "HTTPServer", "RegdnsTestKit", "TLS", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix"]),
    tests(
        "HTTPServerTests",
        [
            "APISupport", "Basics", "CZlib", "HTTPServer", "JSON", "Metrics", "RegdnsTestKit", "RegistryStore",
            "Logging", "NIOCore", "NIOEmbedded", "NIOPosix", "ServiceLifecycle",
        ]),
    tests(
        "HealthChecksTests",
        [
            "Basics", "DNSWire", "GRPC", "HealthChecks", "Metrics", "RegdnsTestKit", "RegistryStore", "TLS", "NIOCore",
            "NIOHTTP1", "NIOPosix",
        ]),
    tests(
        "DNSConnectionsTests",
        [
            "DNSClient", "DNSConnections", "DNSWire", "RegdnsTestKit", "TLS", "NIOCore", "NIOHTTP1", "NIOHTTP2",
            "NIOPosix",
        ]),
    tests(
        "EncryptedDNSTests", ["DNSServer", "DNSWire", "EncryptedDNS", "HTTPServer", "TLS", "NIOCore", "NIOEmbedded"]),
    tests("DNSSECTests", ["DNSSEC", "DNSServer", "DNSWire", "Settings"]),
    tests(
        "DNSTransferTests",
        [
            "Basics", "DNSForwarder", "DNSServer", "DNSTransfer", "DNSWire", "RegistryStore", "Settings", "TSIG",
            "Logging", "NIOPosix",
        ]),
    tests(
        "DNSUpdateTests",
        ["Cryptography", "DNSServer", "DNSUpdate", "DNSWire", "Persistence", "RegistryStore", "TSIG", "Logging"]),
    tests("TSIGTests", ["Basics", "Cryptography", "DNSServer", "DNSWire", "TSIG", "Logging"]),
    tests(
        "KubernetesDNSTests", ["DNSServer", "DNSWire", "JSON", "KubernetesDNS", "KubernetesSource", "RegistryStore"]),
    tests("JSONTests", ["JSON", "RegdnsTestKit"]),
    tests("MemberlistTests", ["Basics", "Memberlist", "RegdnsTestKit", "Simulation"]),
    tests("PersistenceTests", ["DNSWire", "Files", "Persistence", "RegdnsTestKit", "RegistryStore", "Logging"]),
    tests(
        "PublishingTests",
        ["Catalogs", "HTTPClient", "Publishing", "RegistryStore", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix"]),
    tests("RESPTests", ["Basics", "RESP", "RegdnsTestKit", "NIOCore", "NIOPosix"]),
    tests(
        "RedisStoreTests",
        [
            "Basics", "DNSWire", "JSON", "RESP", "RedisStore", "RegdnsTestKit", "RegistryStore", "TLS", "Logging",
            "NIOCore",
        ]),
    tests(
        "RegdnsTests",
        [
            "APISupport", "AccessControl", "Basics", "CLI", "Catalogs", "ClusterNode", "ConsulAPI", "Cryptography",
            "DNSClient", "DNSForwarder", "DNSServer", "DNSWire", "DNSZones", "Dashboard", "DockerSource", "EtcdAPI",
            "EtcdStore", "EurekaAPI", "Files", "GRPC", "HTTPAdmin", "HTTPClient", "HTTPServer", "HealthChecks", "JSON",
            "LegacyCLI", "Memberlist", "Metrics", "Publishing", "RESP", "RedisStore", "RegdnsTestKit", "RegistryClient",
            "RegistryMirrors", "RegistryService", "RegistryStore", "Replication", "SSDPSource", "ServerRuntime",
            "Settings", "Telemetry", "Transfer", "regdns", "ArgumentParser", "Logging", "NIOCore", "NIOHTTP1",
            "NIOPosix", "ServiceLifecycle",
        ]),
    tests(
        "RegistryClientTests",
        [
            "DNSWire", "HTTPClient", "JSON", "RegdnsTestKit", "RegistryClient", "Logging", "NIOCore", "NIOHTTP1",
            "NIOPosix", "ServiceLifecycle", "UnixSignals",
        ]),
    tests("RegistryStoreTests", ["DNSWire", "JSON", "RegdnsTestKit", "RegistryStore"]),
    tests(
        "ReplicationTests",
        [
            "Basics", "Cryptography", "DNSWire", "Memberlist", "RegdnsTestKit", "RegistryStore", "Replication",
            "Logging", "NIOCore", "NIOPosix",
        ]),
    tests("SimulationTests", ["RegdnsTestKit", "RegistryStore", "Simulation"]),
    tests("TLSTests", ["RegdnsTestKit", "TLS", "NIOCore", "NIOEmbedded", "NIOPosix"]),
    tests("TidyTests", []),
    tests("XMLTests", ["RegdnsTestKit", "XML"]),
    tests("YAMLTests", ["RegdnsTestKit", "YAML"]),
    tests("FilesTests", ["Files"]),
]

/// The programs of `scripts/answer-cost.sh` and `scripts/bench.sh gossip`. They are part of the package only when
/// `REGDNS_BENCHMARKS` is set, because answercost uses `@testable import`, which a plain release build rejects.
let benchmarks: [Target] = [
    benchmark("answercost", ["DNSServer", "DNSWire", "RegistryStore"]),
    benchmark(
        "gossip/gossipbench",
        ["Basics", "DNSWire", "Memberlist", "RegistryStore", "Replication", "Logging", "NIOCore", "NIOPosix"]),
]

let package = Package(
    name: "regdns",
    // Dependent packages load only the targets behind these products and fetch only what those targets use. The
    // executable is not listed for that reason; SwiftPM creates its product when this is the root package.
    products: [
        .library(name: "RegistryClient", targets: ["RegistryClient"]),
        .library(name: "DNSWire", targets: ["DNSWire"]),
    ],
    traits: [.trait(name: "ServiceLifecycle", description: "Adds RegistrationService to RegistryClient.")],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-http2", from: "1.46.0"),
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
        // Runs docker and the programs that tests start. Foundation's Process misses child exits and leaks file
        // descriptors into children.
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2"),
    ],
    targets: [
        support, runtime, networking, core, dns, storage, cluster, health, apis, discovery, client, [executable],
        testTargets,
    ]
    .flatMap { $0 }
)

if Context.environment["REGDNS_BENCHMARKS"] != nil { package.targets += benchmarks }

let fuzzing = testSupport(
    "Fuzzing",
    [
        "AccessControl", "Backup", "Basics", "Catalogs", "ConsulAPI", "Cryptography", "DNSHosts", "DNSServer",
        "DNSUpdate", "DNSWire", "DNSZones", "DockerSource", "Files", "GRPC", "HTTPServer", "HealthChecks", "JSON",
        "Memberlist", "Persistence", "RE2", "RESP", "RegistryStore", "Replication", "SSDPSource", "TSIG", "Transfer",
        "XML", "Logging", "NIOCore", "NIOEmbedded", "NIOHTTP1",
    ],
    exclude: ["README.md", "Regressions"])

// The fuzz targets use `@testable import`, which a plain release build rejects. They are therefore a test target,
// except in the build of `make fuzz`, where an executable depends on them.
if Context.environment["REGDNS_FUZZING"] != nil {
    package.targets += [
        fuzzing,
        .executableTarget(
            name: "fuzzer", dependencies: dependencies(["Fuzzing"]), path: "Tests/Fuzzer",
            swiftSettings: CompilerSettings.standard),
    ]
} else {
    package.targets += [
        .testTarget(
            name: fuzzing.name, dependencies: fuzzing.dependencies, exclude: fuzzing.exclude,
            swiftSettings: fuzzing.swiftSettings),
        tests("FuzzingTests", ["Fuzzing"]),
    ]
}

// SwiftPM links all test targets into one executable. `make unit` leaves out the others, so that only the modules
// under test are built.
if var only = Context.environment["REGDNS_ONLY"]?.split(separator: ",").map(String.init) {
    if only.contains("FuzzingTests") { only.append(fuzzing.name) }
    package.targets.removeAll { $0.isTest && !only.contains($0.name) }
}

// MARK: Helpers

enum CompilerSettings {
    /// For every hand-written Swift target.
    static let standard: [SwiftSetting] =
        [
            .swiftLanguageMode(.v6),
            .enableUpcomingFeature("ExistentialAny"),
            .enableUpcomingFeature("InternalImportsByDefault"),
            .enableUpcomingFeature("MemberImportVisibility"),
            .enableExperimentalFeature("Lifetimes"),
            .strictMemorySafety(),
            .treatAllWarnings(as: .error),
        ] + release

    /// Run-time exclusivity checks slow down every request, so only debug builds, which run the tests, have them.
    static let release: [SwiftSetting] = [
        .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))
    ]

    /// For code that serves few or no requests, where size matters more than speed.
    static let sizeOptimized = standard + [.unsafeFlags(["-Osize"], .when(configuration: .release))]

    static let sizeOptimizedPaths = [
        "APIs/Dashboard", "APIs/Transfer", "Client/", "Discovery/", "Runtime/ServerRuntime", "Runtime/Settings",
        "Storage/Backup", "Support/Files", "Support/YAML",
    ]

    /// The development build of `make run` and `make test` is a debug build that optimizes the modules which answer DNS
    /// queries. It retains their assertions for the tests.
    static let isDevelopment = Context.environment["REGDNS_DEVELOPMENT"] != nil
    static let development = standard + [.unsafeFlags(["-O", "-assert-config", "Debug"])]
    static let developmentC: [CSetting]? = isDevelopment ? [.unsafeFlags(["-O2"])] : nil
    static let developmentPaths = ["Support/Basics", "DNSWire", "RegistryStore", "DNS/DNSServer", "DNS/DNSForwarder"]

    static func forModule(at path: String) -> [SwiftSetting] {
        if isDevelopment, developmentPaths.contains(path) { return development }
        return sizeOptimizedPaths.contains(where: path.hasPrefix) ? sizeOptimized : standard
    }
}

/// Declares the module in `Sources/<path>`.
func module(_ path: String, _ imports: [String], exclude: [String] = []) -> Target {
    .target(
        name: String(path.split(separator: "/").last ?? ""), dependencies: dependencies(imports),
        path: "Sources/\(path)", exclude: exclude,
        swiftSettings: CompilerSettings.forModule(at: path))
}

/// Declares the executable in `Benchmarks/<path>`.
func benchmark(_ path: String, _ imports: [String]) -> Target {
    .executableTarget(
        name: String(path.split(separator: "/").last ?? ""), dependencies: dependencies(imports),
        path: "Benchmarks/\(path)", swiftSettings: CompilerSettings.standard)
}

func tests(_ name: String, _ imports: [String]) -> Target {
    .testTarget(name: name, dependencies: dependencies(imports), swiftSettings: CompilerSettings.standard)
}

/// Declares a library in `Tests` that test targets share.
func testSupport(_ name: String, _ imports: [String], exclude: [String] = []) -> Target {
    .target(
        name: name, dependencies: dependencies(imports), path: "Tests/\(name)", exclude: exclude,
        swiftSettings: CompilerSettings.standard)
}

/// Resolves module names to targets of this package or products of its dependencies.
func dependencies(_ modules: [String]) -> [Target.Dependency] {
    modules.map { name in
        let package: String? =
            switch name {
            case "ArgumentParser": "swift-argument-parser"
            case "DequeModule": "swift-collections"
            case "Logging": "swift-log"
            case "NIOConcurrencyHelpers", "NIOCore", "NIOEmbedded", "NIOHTTP1", "NIOPosix", "NIOTLS": "swift-nio"
            case "NIOHPACK", "NIOHTTP2": "swift-nio-http2"
            case "ServiceLifecycle", "UnixSignals": "swift-service-lifecycle"
            case "Subprocess": "swift-subprocess"
            case "SwiftProtobuf": "swift-protobuf"
            case "SystemPackage": "swift-system"
            default: nil
            }
        return package.map { .product(name: name, package: $0) } ?? .target(name: name)
    }
}
