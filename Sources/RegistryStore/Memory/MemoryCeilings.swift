/// The store's part of the process's memory limit, in bytes of `RegistryCounts.usedBytes`.
///
/// These ceilings apply in addition to `RegistryLimits.maxMemoryBytes`. Each kind of write stops at its own ceiling, so
/// that clients cannot use up the room that replication and health checks need.
package struct MemoryCeilings: Hashable, Sendable {
    /// The names in `RegistryError.limitExceeded` of `clientBytes` and of one tenant's share of it.
    static let limitName = "memory_limit"
    static let tenantLimitName = "namespace_memory_limit"

    /// The ceiling for writes by clients and sources.
    package var clientBytes: Int
    /// The ceiling for new keys from peers or an external store.
    package var replicatedBytes: Int
    /// The room above `replicatedBytes`, or above the data loaded at startup if that is more, for health changes, the
    /// records that deletes write, and replicated changes to existing keys.
    package var reserveBytes: Int

    /// Gives clients 75% of `bytes`. The next 15% is for writes that other nodes accepted concurrently, and the last
    /// 10% is the reserve.
    package init(dividing bytes: Int) {
        clientBytes = bytes / 100 * 75
        replicatedBytes = bytes / 100 * 90
        reserveBytes = bytes - replicatedBytes
    }

    /// Explains why a node that cannot hold the replicated state is not ready.
    ///
    /// - Parameter origin: Where the state comes from, such as "the cluster".
    package static func lacksRoomText(for origin: String) -> String {
        "the data of \(origin) does not fit in this node's memory; delete entries or raise --memory-limit"
    }
}

extension RegistryError {
    /// Why the write was rejected and what the operator can do, or nil unless `MemoryCeilings` rejected it.
    package var memoryLimitText: String? {
        let remedy = "delete entries or raise --memory-limit"
        return switch self {
        case .limitExceeded(MemoryCeilings.limitName, _, let bound):
            "the registry is full: its share of the memory limit is \(bound) bytes; \(remedy)"
        case .limitExceeded(MemoryCeilings.tenantLimitName, _, let bound):
            "the namespace is full: its share of the memory limit is \(bound) bytes; \(remedy)"
        default: nil
        }
    }
}
