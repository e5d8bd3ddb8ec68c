import DNSServer
package import Metrics
package import RegistryStore
package import ServerRuntime
package import Settings
import Synchronization

/// Knows how long DNS caches may hold an instance's records, including those that were served with an earlier TTL.
package final class CacheLifetimes: ChangeRecorder, ServerPart {
    /// Times are in Unix milliseconds.
    private struct State {
        var defaultTTL: UInt32
        /// When the records that were served with an earlier `defaultTTL` expire.
        var formerDefaultExpiry: Int64 = 0
        /// When the records of a changed or deleted instance expire, by the hashes of its endpoint and its host.
        var expiries: [Int: Int64] = [:]
        /// The latest of a namespace's expiries that did not fit. It applies to all of its instances.
        var overflowExpiries: [Namespace: Int64] = [:]
        var overflows: Int = 0
        var prunedAt: Int64 = 0
    }

    private static let pruneMilliseconds: Int64 = 10_000

    private let limit: Int
    private let clock: RegistryClock
    private let state: Mutex<State>

    /// - Parameter defaultTTL: The TTL in seconds of an instance that has neither its own nor a lease.
    init(defaultTTL: UInt32, clock: RegistryClock, limit: Int = 16_384) {
        self.limit = limit
        self.clock = clock
        state = Mutex(State(defaultTTL: defaultTTL))
    }

    /// Returns how much longer caches may hold the records of an instance.
    ///
    /// - Parameter drainedAt: When it stopped resolving, in Unix milliseconds.
    func seconds(of entry: Entry, leaseMilliseconds: Int64?, drainedAt: Int64) -> Int64 {
        let now: Int64 = clock.unixMilliseconds()
        let expiry: Int64 = state.withLock { state in
            let usesDefault: Bool = InstanceTTL(entry).isDefault
            let leaseExpiry: Int64 = leaseMilliseconds.map { min(now, drainedAt) + $0 } ?? .max
            return max(
                min(now, drainedAt) + entry.longestTTLMilliseconds(lease: leaseMilliseconds, default: state.defaultTTL),
                usesDefault ? min(state.formerDefaultExpiry, leaseExpiry) : 0, state.expiries[entry.endpointHash] ?? 0,
                state.overflowExpiries[entry.namespace] ?? 0)
        }
        return Self.seconds(until: expiry, now: now)
    }

    /// Returns how much longer caches may hold a host's address from instances that have since changed or left it.
    func formerSeconds(of host: ServiceHost, in namespace: Namespace) -> Int64 {
        let now: Int64 = clock.unixMilliseconds()
        return Self.seconds(until: state.withLock { $0.expiries[host.hash(in: namespace)] ?? 0 }, now: now)
    }

    /// A cache that counts whole seconds uses a response for up to a second after its expiry, so 0 comes only then.
    private static func seconds(until expiry: Int64, now: Int64) -> Int64 {
        now - expiry >= 1000 ? 0 : max(1, (expiry - now + 999) / 1000)
    }

    package func record(_ batch: ChangeBatch, leases: (Change) -> (previous: LeaseTerms?, current: LeaseTerms?)) {
        // No TTL outlasts a lease, so an expiry leaves nothing in caches.
        for change in batch.changes where change.contentChanged && change.kind != .expiry {
            guard let previous = change.previous, previous.mayResolve else { continue }
            let current: Entry? = change.current.flatMap { $0.mayResolve && $0.host == previous.host ? $0 : nil }
            let terms = leases(change)
            state.withLock { state in
                let ttl: UInt32 = state.defaultTTL
                let before = previous.longestTTLMilliseconds(lease: terms.previous?.milliseconds, default: ttl)
                let after = current?.longestTTLMilliseconds(lease: terms.current?.milliseconds, default: ttl)
                if before > after ?? 0 { remember(previous, for: before, hasLeftDNS: current == nil, &state) }
            }
        }
    }

    private func remember(_ entry: Entry, for milliseconds: Int64, hasLeftDNS: Bool, _ state: inout State) {
        let now: Int64 = clock.unixMilliseconds()
        if abs(now - state.prunedAt) >= Self.pruneMilliseconds {
            state.expiries = state.expiries.filter { $0.value > now }
            state.overflowExpiries = state.overflowExpiries.filter { $0.value > now }
            state.prunedAt = now
        }
        let expiry: Int64 = now + milliseconds
        for hash in [entry.endpointHash, (entry.host ?? .none).hash(in: entry.namespace)] {
            // Instances leave DNS far more often than their TTL is lowered, so they get only half of the room.
            guard state.expiries[hash] != nil || state.expiries.count < (hasLeftDNS ? limit / 2 : limit) else {
                state.overflows += 1
                guard !hasLeftDNS else { continue }
                state.overflowExpiries[entry.namespace] = max(expiry, state.overflowExpiries[entry.namespace] ?? 0)
                continue
            }
            state.expiries[hash] = max(expiry, state.expiries[hash] ?? 0)
        }
    }

    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(DNSSettings.ttl.spec) else { return nil }
        let ttl: UInt32 = try DNSConfiguration(change.values).ttl
        return { [self] in
            state.withLock { state in
                let expiry: Int64 = clock.unixMilliseconds() + 1000 * Int64(state.defaultTTL)
                state.formerDefaultExpiry = max(state.formerDefaultExpiry, expiry)
                state.defaultTTL = ttl
            }
        }
    }

    package func metrics() -> [MetricFamily] {
        [
            .counter(
                "regdns_health_former_ttl_overflows_total",
                "Earlier TTLs that did not fit into the table from which drains compute their wait.",
                state.withLock { $0.overflows })
        ]
    }
}

extension ServiceHost {
    fileprivate func hash(in namespace: Namespace) -> Int { namespace.hashValue ^ folded.hashValue }
}

extension Entry {
    fileprivate var mayResolve: Bool { isVisibleInstance && (isAnswered || health?.allowsFailOpen == true) }

    /// Identifies what a cached response shows of an instance, which may return under another ID. A collision only
    /// lengthens a wait.
    fileprivate var endpointHash: Int {
        var hasher = Hasher()
        hasher.combine(namespace)
        hasher.combine(indexedService)
        hasher.combine(host)
        hasher.combine(registration?.port)
        return hasher.finalize()
    }

    fileprivate func longestTTLMilliseconds(lease: Int64?, default seconds: UInt32) -> Int64 {
        let ttl: UInt32 = InstanceTTL(self).seconds(default: seconds)
        return 1000 * Int64(InstanceTTL.longest(ttl, leaseMilliseconds: lease, default: seconds))
    }
}
