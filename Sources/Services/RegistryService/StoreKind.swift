package import Settings

/// The store that is the source of truth for the registry. The raw value is that of `--store`.
package enum StoreKind: String, Sendable {
    case memory, etcd, redis

    package init(_ values: SettingValues) {
        self = values.value(StoreSettings.store).flatMap(Self.init) ?? .memory
    }

    /// Whether the store shares and persists the registry itself, so that `--gossip` is rejected and `--data-dir` has
    /// no effect.
    package var isExternal: Bool { self != .memory }

    /// The name of the external store, or nil for the in-process registry.
    package var externalName: String? { isExternal ? rawValue : nil }

    /// A noun phrase for logs and metrics.
    package var noun: String {
        switch self {
        case .memory: "memory"
        case .etcd: "the etcd cluster"
        case .redis: "Redis"
        }
    }

    /// Returns warnings about the settings of external stores, if there is none.
    package func warnings(_ values: SettingValues) -> [String] {
        StoreSettings.external.filter { !isExternal && values.entry($0.name) != nil }.map {
            "\(values.location(of: $0.name)) has no effect: the store is memory; "
                + "it applies only to --store etcd or redis"
        }
    }
}
