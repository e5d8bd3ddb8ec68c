package import RegistryStore

/// What a response is built from. `ResponseCache` uses the response until any of it changes.
package struct ResponseSources: Sendable {
    /// A part of the registry.
    package enum Part: Sendable {
        /// The instances of one service, with their health and drains. The name is lowercase.
        case service(Namespace, String)
        /// All entries of a namespace, which includes its kind.
        case namespace(Namespace)
        /// One entry of a namespace other than the registrations.
        case key(Namespace, [UInt8])
        /// The entries of such a namespace whose key has this first segment, including its slash.
        case folder(Namespace, ArraySlice<UInt8>)
    }

    /// Returns whether something outside the registry is unchanged. It must be quick. Unless it `mayWait`, it returns
    /// false instead of waiting for a lock.
    package typealias Check = @Sendable (_ mayWait: Bool) -> Bool

    /// The most leases that a cached response may show, because each hit compares them under the registry's lock.
    private static let maxLeases: Int = 1_000

    private let registry: Registry
    /// The `ChangeTimes.now` before the response was built.
    let time: UInt64
    /// The parts, as slots of `ChangeTimes`.
    private(set) var slots: [UInt16] = []
    private var checks: [Check] = []
    /// The memory that the response and its checks hold.
    var byteCount: Int = 0
    package var isCacheable: Bool = true

    init(registry: Registry, time: UInt64) {
        self.registry = registry
        self.time = time
    }

    /// Adds a part, before or after reading it.
    package mutating func add(_ part: Part) {
        slots.append(ChangeTimes.slot(of: part))
        byteCount += 4
    }

    /// Adds the duration and the last renewal of the entries' leases, because a heartbeat publishes no change. Call it
    /// before reading them.
    package mutating func addLeases(of entries: [Entry]) {
        let leases: [LeaseID] = entries.compactMap(\.lease)
        guard !leases.isEmpty else { return }
        guard leases.count <= Self.maxLeases else { return isCacheable = false }
        add(leases, times: registry.renewalsAndDurations(of: leases, mayWait: true))
    }

    /// The same for the few leases of a response that are already read.
    package mutating func addLeases(_ leases: [LeaseInfo]) {
        guard !leases.isEmpty else { return }
        var times: [Int64] = []
        times.reserveCapacity(2 * leases.count)
        for lease in leases {
            times.append(lease.renewedAt)
            times.append(lease.lengthMilliseconds)
        }
        add(leases.map(\.id), times: times)
    }

    private mutating func add(_ leases: [LeaseID], times: [Int64]?) {
        add(holding: 32 * leases.count) { [registry] mayWait in
            registry.renewalsAndDurations(of: leases, mayWait: mayWait) == times
        }
    }

    /// - Parameter byteCount: The memory that `check`, or the response's attachment, retains.
    package mutating func add(holding byteCount: Int, check: Check? = nil) {
        if let check { checks.append(check) }
        self.byteCount += byteCount
    }

    func passesChecks(mayWait: Bool) -> Bool { checks.allSatisfy { $0(mayWait) } }
}
