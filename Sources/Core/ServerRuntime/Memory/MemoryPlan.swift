/// Divides the memory limit among the registry, the caches and the buffers.
///
/// A reserve for code, threads and allocator slack comes off first. Each `MemoryShare` in use then gets a fixed
/// fraction of the rest, and the registry gets what remains. No component gets more than it has without a limit.
package struct MemoryPlan: Equatable, Sendable {
    /// The memory that the process should stay below, in bytes, or nil for no limit.
    package let limit: Int?
    /// The shares of the features that are turned off. Their memory goes to the registry.
    package let unused: Set<MemoryShare>
    private let copies: Set<RegistryCopy>
    private let hasTrafficStats: Bool

    /// Data that a feature holds for each entry. It comes out of the registry's memory.
    package enum RegistryCopy: Sendable {
        /// The second index and the packed zones of `--transfer`.
        case zoneSnapshots
        /// The full list of etcd's keys, which is compared with the mirror periodically.
        case etcdList
        /// The table of Redis keys and their deadlines.
        case redisKeys

        /// The size of the copy relative to the registry.
        fileprivate var percent: Int {
            switch self {
            case .zoneSnapshots: 70
            case .etcdList: 80
            case .redisKeys: 40
            }
        }
    }

    package static let unlimited = MemoryPlan(limit: nil)
    /// The smallest limit with which a server can run.
    package static let minLimit = 64 << 20

    /// Code, thread stacks and the fixed tables of an idle server.
    private static let fixedReserve = 32 << 20
    /// The allocator's free lists and fragmentation take one part in this many of the limit.
    private static let slackDivisor = 10
    /// One part in this many of the limit can be taken from the reserve for a moment.
    private static let temporaryDivisor = 8

    /// - Parameter limit: Raised to `minLimit` if it is lower.
    package init(
        limit: Int?, unused: Set<MemoryShare> = [], copies: Set<RegistryCopy> = [], hasTrafficStats: Bool = false
    ) {
        self.limit = limit.map { max($0, Self.minLimit) }
        self.unused = unused
        self.copies = copies
        self.hasTrafficStats = hasTrafficStats
    }

    /// Returns the size of a share in bytes.
    package func bytes(for share: MemoryShare) -> Int {
        let (maxBytes, perMille) = share.size
        return divisibleBytes.map { min(maxBytes, $0 / 1000 * perMille) } ?? maxBytes
    }

    /// Reduces `value`, which is a count or size that applies without a limit, in the same proportion as `share`.
    ///
    /// - Returns: A number from `minimum` to `value`.
    package func scaled(_ value: Int, like share: MemoryShare, minimum: Int = 1) -> Int {
        let (bytes, maxBytes) = (bytes(for: share), share.size.maxBytes)
        guard bytes < maxBytes else { return value }
        return min(value, max(minimum, Int(Double(value) * Double(bytes) / Double(maxBytes))))
    }

    /// The memory for the registry's entries, with their indexes and DNS names, in bytes; `Int.max` without a limit.
    ///
    /// The store's own limits still apply if they are lower.
    package var registryBytes: Int {
        guard let divisibleBytes else { return .max }
        let shares = MemoryShare.allCases.filter { !unused.contains($0) }.map(bytes(for:))
        return (divisibleBytes - shares.reduce(0, +)) / copies.reduce(100) { $0 + $1.percent } * 100
    }

    /// The part of `MemoryShare.history` for `regdns history`, in bytes. Watches get the rest.
    package var changeHistoryBytes: Int { bytes(for: .history) / 4 }

    /// The memory for `--traffic-stats`, in bytes. Under a limit, the two DNS caches give it up.
    package var trafficBytes: Int { trafficBytes(from: .dnsResponses) + trafficBytes(from: .forwardCache) }

    /// Returns what `trafficBytes` leaves of a DNS cache's share.
    package func cacheBytes(for share: MemoryShare) -> Int {
        bytes(for: share) - (hasTrafficStats && limit != nil ? trafficBytes(from: share) : 0)
    }

    private func trafficBytes(from share: MemoryShare) -> Int { bytes(for: share) / (share == .forwardCache ? 4 : 8) }

    /// The most memory that the parsed form of one request may take, in bytes. It comes out of the reserve, because
    /// only one such request runs at a time.
    package var parsedRequestBytes: Int { limit.map { $0 / Self.temporaryDivisor } ?? .max }

    /// Returns the smallest limit whose reserve has room for a temporary allocation of `bytes`.
    package static func limit(reserving bytes: Int) -> Int { bytes * temporaryDivisor }

    /// The limit without the reserve.
    private var divisibleBytes: Int? { limit.map { $0 - Self.fixedReserve - $0 / Self.slackDivisor } }
}
