/// The store that is the source of truth for the registry.
///
/// To add an external store, add a case here, its `--store` value to `external`, its description to `account`, and a
/// factory to `Composition.makeStore`.
enum StoreConfiguration: Sendable {
    /// The in-process registry.
    case memory
    /// An external etcd cluster, which this node mirrors.
    case etcd(EtcdCluster)
    /// An external Redis server, which this node mirrors.
    case redis(RedisServers)

    /// The values of `--store` that select an external store.
    static let external = ["etcd", "redis"]

    init(_ values: SettingValues) throws(UserError) {
        switch values.value(StoreSettings.store) {
        case "etcd": self = .etcd(try EtcdCluster(values))
        case "redis": self = .redis(try RedisServers(values))
        default: self = .memory
        }
    }

    /// Describes a kind of store for logs, status and validation.
    struct Account: Hashable, Sendable {
        /// The name shown in the startup line and `/healthz`.
        let name: String
        /// A noun phrase for logs and metrics, such as "the etcd cluster".
        let noun: String
        /// The phrase that completes the log message "registrations are stored …".
        let locationPhrase: String
        /// Whether the store is external. It then shares and persists the registry itself, so `--gossip` is rejected
        /// and `--data-dir` has no effect.
        let isExternal: Bool

        fileprivate static let memory = Account(
            name: "memory", noun: "memory", locationPhrase: "in memory only (lost on restart)", isExternal: false)

        fileprivate static func external(_ name: String, _ noun: String) -> Account {
            Account(name: name, noun: noun, locationPhrase: "in \(noun)", isExternal: true)
        }
    }

    var account: Account {
        switch self {
        case .memory: .memory
        case .etcd: .external("etcd", "the etcd cluster")
        case .redis: .external("redis", "Redis")
        }
    }

    /// Returns warnings about store settings that have no effect with this store.
    func warnings(_ values: SettingValues) -> [String] {
        let idle: [(name: String, why: String)]
        switch self {
        case .memory:
            let others = Self.external.joined(separator: " or ")
            idle = StoreSettings.external.filter { values.entry($0.name) != nil }
                .map { ($0.name, "the store is memory; it applies only to --store \(others)") }
        case .etcd:
            let sentinel = StoreSettings.sentinel.filter { values.entry($0.name) != nil }
            idle = EtcdCluster.idle(values) + sentinel.map { (name: $0.name, why: "the store is etcd") }
        case .redis: idle = RedisServers.idle(values)
        }
        return idle.map { "\(values.place($0.name)) has no effect: \($0.why)" }
    }
}
