package import EtcdStore
package import RedisStore
package import Settings

/// The store that is the source of truth for the registry.
///
/// To add an external store, add a case here, its `--store` value to `external`, its description to `kind`, and a
/// factory to `ExternalStoreService.init`.
package enum StoreConfiguration: Sendable {
    /// The in-process registry.
    case memory
    /// An external etcd cluster, which this node mirrors.
    case etcd(EtcdCluster)
    /// An external Redis server, which this node mirrors.
    case redis(RedisServers)

    /// The values of `--store` that select an external store.
    package static let external = ["etcd", "redis"]

    package init(_ values: SettingValues) throws(UserError) {
        switch values.value(StoreSettings.store) {
        case "etcd": self = .etcd(try EtcdCluster(values))
        case "redis": self = .redis(try RedisServers(values))
        default: self = .memory
        }
    }

    /// Describes a kind of store for logs, status and validation.
    package struct Kind: Hashable, Sendable {
        /// The name shown in the startup line and `/healthz`.
        package let name: String
        /// A noun phrase for logs and metrics, such as "the etcd cluster".
        package let noun: String
        /// The phrase that completes the log message "registrations are stored …".
        package let locationPhrase: String
        /// Whether the store is external. It then shares and persists the registry itself, so `--gossip` is rejected
        /// and `--data-dir` has no effect.
        package let isExternal: Bool

        fileprivate static let memory = Kind(
            name: "memory", noun: "memory", locationPhrase: "in memory only (lost on restart)", isExternal: false)

        fileprivate static func external(_ name: String, _ noun: String) -> Kind {
            Kind(name: name, noun: noun, locationPhrase: "in \(noun)", isExternal: true)
        }
    }

    package var isEtcd: Bool { if case .etcd = self { true } else { false } }

    /// The name of the external store, or nil for the in-process registry.
    package var externalName: String? { kind.isExternal ? kind.name : nil }

    package var kind: Kind {
        switch self {
        case .memory: .memory
        case .etcd: .external("etcd", "the etcd cluster")
        case .redis: .external("redis", "Redis")
        }
    }

    /// Returns warnings about store settings that have no effect with this store.
    package func warnings(_ values: SettingValues) -> [String] {
        let unused: [(name: String, why: String)]
        switch self {
        case .memory:
            let others = Self.external.joined(separator: " or ")
            unused = StoreSettings.external.filter { values.entry($0.name) != nil }
                .map { ($0.name, "the store is memory; it applies only to --store \(others)") }
        case .etcd:
            let sentinel = StoreSettings.sentinel.filter { values.entry($0.name) != nil }
            unused = EtcdCluster.idle(values) + sentinel.map { (name: $0.name, why: "the store is etcd") }
        case .redis: unused = RedisServers.idle(values)
        }
        return unused.map { "\(values.location(of: $0.name)) has no effect: \($0.why)" }
    }
}
