// swift-tools-version: 6.2
import Glibc
import PackageDescription

/// Whether this package is being built as a dependency. SwiftPM then evaluates the manifest once before checkout, with
/// `/` as the directory, and again inside the dependent package's build directory.
let isDependency =
    Context.packageDirectory == "/" || access("\(Context.packageDirectory)/../../workspace-state.json", F_OK) == 0

/// The same strict settings for every Swift target.
let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
]

let package = Package(
    name: "regdns",
    products: [
        .executable(name: "regdns", targets: ["regdns"]),
        .library(name: "RegistryClient", targets: ["RegistryClient"]),
        .library(name: "DNSWire", targets: ["DNSWire"]),
    ],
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
        // Batched datagram system calls, which Swift's Glibc module does not export.
        .target(name: "CDatagram"),
        // AF_XDP sockets, which bypass the kernel's IP and UDP stack, through raw system calls.
        .target(name: "CXDP"),
        // Utilities shared by otherwise unrelated modules.
        .target(name: "Basics"),
        .target(name: "DNSWire", dependencies: ["Basics"]),
        // JSON parsing and serialization, compatible with Go's.
        .target(name: "JSON", dependencies: ["Basics"]),
        .target(
            name: "RegistryStore",
            dependencies: [
                "JSON", "Basics", "Cryptography", "DNSWire",
                .product(name: "DequeModule", package: "swift-collections"),
            ]),
        // The system's SQLite.
        .systemLibrary(name: "CSQLite", pkgConfig: "sqlite3", providers: [.apt(["libsqlite3-dev"])]),
        // The system's OpenSSL 3 (libssl-dev).
        .target(name: "COpenSSL", linkerSettings: [.linkedLibrary("ssl"), .linkedLibrary("crypto")]),
        // Hashes, authenticated encryption, keys and signatures.
        .target(name: "Cryptography", dependencies: ["COpenSSL"]),
        // The system's libyaml.
        .systemLibrary(name: "CYAML", pkgConfig: "yaml-0.1", providers: [.apt(["libyaml-dev"])]),
        // YAML parsing with source locations.
        .target(name: "YAML", dependencies: ["CYAML"]),
        // Loads text files: size limits, encodings and line endings.
        .target(name: "TextFiles"),
        // JSON Web Tokens and password hashes.
        .target(name: "Tokens", dependencies: ["JSON", "Basics", "Cryptography", "RegistryStore"]),
        // Persists the registry to disk across restarts.
        .target(
            name: "Persistence",
            dependencies: ["CSQLite", "Basics", "RegistryStore", .product(name: "Logging", package: "swift-log")]),
        // A DNS client.
        .target(
            name: "DNSClient",
            dependencies: [
                "DNSWire",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .target(
            name: "DNSServer",
            dependencies: [
                "Basics", "CDatagram", "CXDP", "DNSClient", "DNSWire", "RegistryStore",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]),
        // The HTTP server shared by all APIs: listeners, messages, routing and credentials.
        .target(
            name: "HTTPServer",
            dependencies: [
                "JSON", "Basics", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]),
        .target(
            name: "HTTPAdmin", dependencies: ["JSON", "Basics", "HTTPServer", "RegistryStore"],
            exclude: ["Description/openapi.yaml"]),
        // XML documents as value types.
        .target(name: "XML"),
        // The Eureka API, in the dialects of Netflix's server and Amalgam8's registry.
        .target(
            name: "Eureka",
            dependencies: [
                "JSON", "Basics", "HTTPServer", "RegistryStore", "XML",
                .product(name: "DequeModule", package: "swift-collections"),
            ]),
        // The Consul API: services, health checks, nodes and the key-value store.
        .target(name: "Consul", dependencies: ["JSON", "Basics", "HTTPServer", "RegistryStore"]),
        // The web dashboard.
        .target(
            name: "Dashboard", dependencies: ["JSON", "Basics", "HTTPServer", "RegistryStore"], exclude: ["Web"]),
        // A gRPC client and server over HTTP/2, which treat messages as opaque bytes.
        .target(
            name: "GRPC",
            dependencies: [
                "Basics",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHPACK", package: "swift-nio-http2"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        // TLS for clients and servers.
        .target(name: "TLS", dependencies: ["COpenSSL", .product(name: "NIOCore", package: "swift-nio")]),
        // An HTTP/1.1 client with connection pooling and streaming responses.
        .target(
            name: "HTTPClient",
            dependencies: [
                "Basics", "TLS",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        // A client library for registering, discovering and watching services.
        .target(
            name: "RegistryClient",
            dependencies: [
                "Basics", "HTTPClient", "JSON", "TLS",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                // Dependent packages opt in through a trait.
                .product(
                    name: "ServiceLifecycle", package: "swift-service-lifecycle",
                    condition: isDependency ? .when(traits: ["ServiceLifecycle"]) : nil),
            ],
            swiftSettings: isDependency ? [] : [.define("ServiceLifecycle")]),
        // etcd's messages, generated by scripts/generate-etcd-messages.sh.
        .target(
            name: "EtcdMessages",
            dependencies: [.product(name: "SwiftProtobuf", package: "swift-protobuf")],
            exclude: ["etcd.proto"]),
        // Uses an etcd cluster as the registry's backing store.
        .target(
            name: "EtcdStore",
            dependencies: [
                "Basics", "EtcdMessages", "GRPC", "RegistryStore",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ]),
        // The Redis protocol: wire format and client connections.
        .target(
            name: "RESP",
            dependencies: [
                "Basics",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        // Discovers services from external sources and imports them into the registry.
        .target(
            name: "Catalogs",
            dependencies: ["JSON", "Basics", "RegistryStore", "YAML", .product(name: "Logging", package: "swift-log")]),
        // The backup file format and the plan of a restore.
        .target(name: "Backup", dependencies: ["Basics", "Cryptography", "JSON"]),
        // Publishes services to external registries.
        .target(
            name: "Publishing",
            dependencies: [
                "JSON", "Basics", "Catalogs", "HTTPClient", "RegistryStore", "TLS",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ]),
        // Uses Redis as the registry's backing store, compatibly with Amalgam8.
        .target(
            name: "RedisStore",
            dependencies: [
                "JSON", "Basics", "DNSWire", "RESP", "RegistryStore", .product(name: "Logging", package: "swift-log"),
            ]),
        .target(
            name: "EtcdAPI",
            dependencies: [
                "JSON", "EtcdMessages", "GRPC", "Basics", "HTTPServer", "RegistryStore",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ]),
        // HashiCorp's memberlist protocol: wire format and membership state machine.
        .target(name: "Memberlist", dependencies: ["Basics", "Cryptography"]),
        // Replication between nodes: protocol, wire format, gossip transport, keys and joining.
        .target(
            name: "Replication",
            dependencies: [
                "Cryptography", "DNSClient", "DNSWire", "Memberlist", "Basics", "RegistryStore", "TextFiles",
                .product(name: "DequeModule", package: "swift-collections"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .executableTarget(
            name: "regdns",
            dependencies: [
                "JSON", "Basics", "Consul", "DNSClient", "DNSWire", "RegistryStore", "DNSServer", "Catalogs", "GRPC",
                "HTTPAdmin", "Dashboard",
                "HTTPClient",
                "HTTPServer", "EtcdAPI", "EtcdStore", "Eureka", "Cryptography", "Memberlist", "Persistence",
                "Backup", "Publishing", "RegistryClient", "Replication",
                "TLS", "Tokens", "RESP", "RedisStore", "TextFiles", "YAML",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ]),
        .target(
            name: "RegdnsTestKit",
            dependencies: [
                "DNSWire", "Basics", "RegistryStore", "DNSServer",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            path: "Tests/TestKit"),
        // Simulates a cluster in virtual time.
        .target(
            name: "Simulation",
            dependencies: [
                "Basics", "Consul", "DNSWire", "EtcdAPI", "Eureka", "HTTPAdmin", "HTTPServer", "Memberlist",
                "RegdnsTestKit", "RegistryStore", "Replication",
                .product(name: "Logging", package: "swift-log"),
            ],
            path: "Tests/Simulation", exclude: ["README.md"]),
        .testTarget(name: "BasicsTests", dependencies: ["Basics"]),
        .testTarget(name: "BackupTests", dependencies: ["Backup"]),
        .testTarget(name: "JSONTests", dependencies: ["JSON", "RegdnsTestKit"]),
        .testTarget(name: "CryptographyTests", dependencies: ["Cryptography", "RegdnsTestKit"]),
        .testTarget(name: "TokensTests", dependencies: ["Cryptography", "RegdnsTestKit", "Tokens"]),
        .testTarget(name: "DNSWireTests", dependencies: ["DNSWire", "RegdnsTestKit"]),
        .testTarget(name: "RegistryStoreTests", dependencies: ["JSON", "RegistryStore", "RegdnsTestKit"]),
        .testTarget(
            name: "PersistenceTests",
            dependencies: [
                "DNSWire", "Persistence", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(name: "DNSServerTests", dependencies: ["DNSClient", "DNSServer", "RegdnsTestKit"]),
        .testTarget(
            name: "HTTPServerTests",
            dependencies: [
                "Basics", "HTTPServer", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]),
        .testTarget(
            name: "HTTPAdminTests",
            dependencies: [
                "JSON", "DNSWire", "HTTPAdmin", "HTTPServer", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]),
        .testTarget(
            name: "CatalogsTests",
            dependencies: [
                "JSON", "Basics", "Catalogs", "DNSWire", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "PublishingTests",
            dependencies: [
                "Catalogs", "HTTPClient", "Publishing",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(name: "XMLTests", dependencies: ["RegdnsTestKit", "XML"]),
        .testTarget(
            name: "EurekaTests",
            dependencies: [
                "JSON", "DNSWire", "Eureka", "HTTPAdmin", "HTTPServer", "RegdnsTestKit", "RegistryStore", "XML",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "ConsulTests",
            dependencies: [
                "JSON", "Consul", "DNSWire", "HTTPAdmin", "HTTPServer", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "DashboardTests",
            dependencies: [
                "JSON", "DNSWire", "Dashboard", "HTTPAdmin", "HTTPServer", "RegdnsTestKit", "RegistryStore",
                .product(name: "Logging", package: "swift-log"),
            ]),
        .testTarget(
            name: "HTTPClientTests",
            dependencies: [
                "HTTPClient", "HTTPServer", "RegdnsTestKit", "TLS",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "RegistryClientTests",
            dependencies: [
                "DNSWire", "HTTPClient", "JSON", "RegdnsTestKit", "RegistryClient",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ]),
        .testTarget(
            name: "GRPCTests",
            dependencies: [
                "GRPC", "RegdnsTestKit",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHPACK", package: "swift-nio-http2"),
                .product(name: "NIOHTTP2", package: "swift-nio-http2"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "EtcdAPITests",
            dependencies: [
                "DNSWire", "EtcdAPI", "EtcdMessages", "GRPC", "HTTPServer", "RegistryStore", "RegdnsTestKit",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ]),
        .testTarget(
            name: "EtcdStoreTests",
            dependencies: [
                "DNSWire", "EtcdAPI", "EtcdMessages", "EtcdStore", "GRPC", "HTTPServer", "RegistryStore",
                "RegdnsTestKit", "TLS",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ]),
        .testTarget(
            name: "RESPTests",
            dependencies: [
                "Basics", "RESP", "RegdnsTestKit",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "RedisStoreTests",
            dependencies: [
                "JSON", "Basics", "DNSWire", "RESP", "RedisStore", "RegdnsTestKit", "RegistryStore", "TLS",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
            ]),
        .testTarget(name: "SimulationTests", dependencies: ["RegdnsTestKit", "RegistryStore", "Simulation"]),
        .testTarget(name: "MemberlistTests", dependencies: ["Memberlist", "RegdnsTestKit", "Simulation"]),
        .testTarget(
            name: "ReplicationTests",
            dependencies: [
                "Cryptography", "DNSWire", "Memberlist", "RegistryStore", "RegdnsTestKit", "Replication",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "TLSTests",
            dependencies: [
                "RegdnsTestKit", "TLS",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(
            name: "RegdnsTests",
            dependencies: [
                "JSON", "regdns", "Catalogs", "Consul", "Cryptography", "DNSClient", "DNSWire", "EtcdAPI", "EtcdStore",
                "Eureka", "GRPC", "HTTPAdmin", "Dashboard",
                "HTTPClient", "HTTPServer", "Memberlist", "Publishing", "RESP", "RegdnsTestKit", "RegistryStore",
                "RegistryClient", "Replication",
                "TextFiles", "Tokens",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]),
        .testTarget(name: "TextFilesTests", dependencies: ["TextFiles"]),
        .testTarget(name: "YAMLTests", dependencies: ["RegdnsTestKit", "YAML"]),
        .testTarget(name: "TidyTests"),
    ]
)

// A program that answers queries so that `scripts/answer-cost.py` can count its instructions.
if Context.environment["REGDNS_ONLY"] == "answercost" {
    package.targets.append(
        .executableTarget(
            name: "answercost", dependencies: ["DNSServer", "DNSWire", "RegistryStore"], path: "Benchmarks/answercost"))
}

// Restricts the package to a comma-separated list of targets and their dependencies. This is used for the tidy tests,
// which have no dependencies and run before the long build; for the targets that `scripts/memory.sh` rebuilds; and for
// the public libraries, so that dependent packages fetch only what those need.
if let only = isDependency ? "RegistryClient,DNSWire" : Context.environment["REGDNS_ONLY"] {
    var needed: Set<String> = []
    var open = only.split(separator: ",").map(String.init)
    var usesPackages = false
    while let name = open.popLast() {
        guard needed.insert(name).inserted, let target = package.targets.first(where: { $0.name == name }) else {
            continue
        }
        for dependency in target.dependencies {
            if case .byNameItem(let name, _) = dependency { open.append(name) } else { usesPackages = true }
        }
    }
    package.products.removeAll { !isDependency || $0.name == "regdns" }
    package.targets.removeAll { !needed.contains($0.name) }
    if !usesPackages { package.dependencies = [] }
}
if isDependency {
    package.traits = [.trait(name: "ServiceLifecycle", description: "Registrations as services of a ServiceGroup.")]
}

// `scripts/bench.sh gossip` builds its nodes in this package, to reuse the server's build products.
if Context.environment["REGDNS_GOSSIP_BENCH"] != nil {
    package.products.append(.executable(name: "gossipbench", targets: ["gossipbench"]))
    package.targets.append(
        .executableTarget(
            name: "gossipbench",
            dependencies: [
                "DNSWire", "Memberlist", "RegistryStore", "Replication",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            path: "Benchmarks/gossip/gossipbench"))
}

// The strict settings do not apply to C targets or generated code.
for target in package.targets
where !["CDatagram", "COpenSSL", "CSQLite", "CYAML", "EtcdMessages"].contains(target.name) {
    target.swiftSettings = (target.swiftSettings ?? []) + strict
}
