import DNSWire
import RegistryStore

/// Identifies a service by its namespace and its DNS label, so spellings that share a DNS name share their clients.
struct ServiceID: Hashable, Sendable {
    let tenant: Int
    let hash: Int

    init(label: [UInt8], in namespace: Namespace) {
        tenant = namespace.hashValue
        hash = rowKey {
            $0.combine(namespace)
            $0.combine(label)
        }
    }
}

/// One client of a service.
struct Caller: Hashable, Sendable {
    let address: IPAddress
    /// The holder of the token, for a read over HTTP.
    var subject: String?
}

/// How a client made its lookups.
struct CallerTraits: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    static let dns = CallerTraits(rawValue: 1)
    static let http = CallerTraits(rawValue: 2)
    /// It looks like a resolver or a proxy.
    static let hidesClients = CallerTraits(rawValue: 4)
}

/// The pairs of service and client.
struct CallerTable: Sendable {
    struct Pair: ActivityDetail {
        static let maxSubjectBytes: Int = 63
        static let heapBytes: Int = 96

        let service: ServiceID
        let caller: Caller
        var traits: CallerTraits = []
        /// Whether the service has existed at one of the lookups.
        var isKnown: Bool = false

        var tenant: Int { service.tenant }
        /// Clients can invent any number of services, so those share one part of the table.
        var group: Int { isKnown ? service.hash : 0 }

        static func worth(_ activity: Activity, now: Int64) -> Double { Double(activity.last) }
    }

    /// A service that has been looked up while it existed.
    struct KnownService: ActivityDetail {
        static let heapBytes: Int = 0

        let tenant: Int
        var group: Int { 0 }

        static func worth(_ activity: Activity, now: Int64) -> Double { Double(activity.last) }
    }

    var pairs: ActivityTable<Pair>
    /// A deleted service stays here while clients ask for it, so that `ID.SERVICE` and `SERVICE.TAG` still count.
    var services: ActivityTable<KnownService>
    /// When a client of a known service was last evicted, by the service's hash. A collision only causes a warning.
    private var evictionTimes: [Int64?] = Array(repeating: nil, count: 1_024)
    private var lastUnknownEviction: Int64?

    init(bytes: Int) {
        pairs = ActivityTable(bytes: bytes - bytes / 16)
        services = ActivityTable(bytes: bytes / 16)
    }

    /// Creates or updates a row, and returns its key.
    mutating func insert(_ pair: Pair, at time: Int64) -> Int {
        let key: Int = rowKey {
            $0.combine(pair.service)
            $0.combine(pair.caller)
        }
        pairs.insert(key, at: time, pair) { evicted in
            if evicted.isKnown {
                evictionTimes[evicted.service.hash & (evictionTimes.count - 1)] = time
            } else {
                lastUnknownEviction = time
            }
        }
        pairs.update(key) {
            $0.traits.formUnion(pair.traits)
            $0.isKnown = $0.isKnown || pair.isKnown
        }
        if pair.isKnown {
            services.insert(pair.service.hash, at: time, KnownService(tenant: pair.service.tenant))
            services.add(0, to: pair.service.hash, at: time)
        }
        return key
    }

    /// Returns when a client of a service may last have been evicted.
    func lastEviction(of services: [ServiceID], exists: Bool) -> Int64? {
        let times: [Int64?] = services.map { evictionTimes[$0.hash & (evictionTimes.count - 1)] }
        return (times + [exists ? nil : lastUnknownEviction]).compactMap(\.self).max()
    }
}
