/// Where the truth about registrations lives.
///
/// A store elsewhere is a case here, with its word in `external` and what the server says of it in `account`, and a
/// factory in `Composition.makeStore`.
enum StoreChoice: Sendable {
    /// In this process.
    case memory
    /// In an etcd cluster, whose copy this node is.
    case etcd(EtcdCluster)
    /// In Redis, whose copy this node is.
    case redis(RedisServers)

    /// The words of `--store` for stores elsewhere.
    static let external = ["etcd", "redis"]

    init(_ values: SettingValues) throws(UserError) {
        switch values.value(StoreSettings.store) {
        case "etcd": self = .etcd(try EtcdCluster(values))
        case "redis": self = .redis(try RedisServers(values))
        default: self = .memory
        }
    }

    /// What the server says of a store, and what it leaves out beside it.
    struct Account: Hashable, Sendable {
        /// As the start line and `/healthz` name it.
        let name: String
        /// What it is, for the log and for metrics, as in `the etcd cluster`.
        let noun: String
        /// Where registrations are, as the log says it when the server is ready.
        let whereabouts: String
        /// Whether it is elsewhere. Then this node is a copy, and nodes share registrations and keep them over restarts
        /// by their store: `--gossip` is refused, and `--data-dir` has no effect.
        let isExternal: Bool

        fileprivate static let memory = Account(
            name: "memory", noun: "memory", whereabouts: "in memory only (lost on restart)", isExternal: false)

        fileprivate static func external(_ name: String, _ noun: String) -> Account {
            Account(name: name, noun: noun, whereabouts: "in \(noun)", isExternal: true)
        }
    }

    var account: Account {
        switch self {
        case .memory: .memory
        case .etcd: .external("etcd", "the etcd cluster")
        case .redis: .external("redis", "Redis")
        }
    }

    /// What to tell of settings that say nothing to this server, as variables of the programs replaced do.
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
