/// Divides the memory limit among the registry, the caches and the buffers.
///
/// A reserve for code, threads and allocator slack comes off first. Each `MemoryShare` in use then gets a fixed
/// fraction of the rest, and the registry gets what remains. No component gets more than it has without a limit.
package struct MemoryPlan: Equatable, Sendable {
    /// The memory that the process should stay below, in bytes, or nil for no limit.
    package let limit: Int?
    /// The shares of the features that are turned off. Their memory goes to the registry.
    package let unused: Set<MemoryShare>

    package static let unlimited = MemoryPlan(limit: nil)
    /// The smallest limit with which a server can run.
    package static let minLimit = 64 << 20

    /// Code, thread stacks and the fixed tables of an idle server.
    private static let fixedReserve = 32 << 20
    /// The allocator's free lists and fragmentation take one part in this many of the limit.
    private static let slackDivisor = 10
    private static let maxRegistryBytes = 1 << 30

    /// - Parameter limit: Raised to `minLimit` if it is lower.
    package init(limit: Int?, unused: Set<MemoryShare> = []) {
        self.limit = limit.map { max($0, Self.minLimit) }
        self.unused = unused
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

    /// The estimated size of the entries, in bytes, at which client writes are rejected.
    ///
    /// It is below `replicatedBytes`, because writes that other nodes accepted concurrently must still fit.
    package var registryBytes: Int { min(Self.maxRegistryBytes, replicatedBytes / 5 * 4) }

    /// The estimated size of the entries, in bytes, up to which replicated writes and health changes are accepted.
    package var replicatedBytes: Int {
        guard let divisibleBytes else { return 2 * Self.maxRegistryBytes }
        let shares = MemoryShare.allCases.filter { !unused.contains($0) }.map(bytes(for:))
        return min(2 * Self.maxRegistryBytes, divisibleBytes - shares.reduce(0, +))
    }

    /// The limit without the reserve.
    private var divisibleBytes: Int? { limit.map { $0 - Self.fixedReserve - $0 / Self.slackDivisor } }
}
