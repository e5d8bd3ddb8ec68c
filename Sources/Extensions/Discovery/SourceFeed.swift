package import RegistryStore

/// A system that regdns discovers services from, such as Docker, Kubernetes or a directory of files.
///
/// A source only reports what exists. `SourceFollower` handles retries, writer election and registry updates for all
/// sources.
package protocol SourceFeed: Sendable {
    /// An object that the source lists, such as a container or a file's content.
    associatedtype SourceObject: Sendable

    /// Reports a full listing and then changes, until the connection fails or the task is cancelled.
    ///
    /// This is called again after every failure, and periodically to recover from missed events. Each call must report
    /// `.all` at least once. Changes during the listing must not be lost, so subscribe to events first. A source
    /// without events returns after its listing.
    func follow(_ emit: @escaping @Sendable (SourceEvent<SourceObject>) -> Void) async throws(SourceError)

    /// Returns the registrations for an object. This must be a pure function.
    func read(_ sourceObject: SourceObject) -> SourceReading
}

/// A source that several nodes of a cluster follow while one of them writes.
package protocol SharedSourceFeed: SourceFeed {
    /// Sends a cheap request and returns whether the source responded in time. `follow` alone can take minutes to
    /// notice that packets are being dropped, because it waits for changes.
    func isReachable(within timeout: Duration) async -> Bool

    /// Makes the next call of `follow` fetch a new list instead of resuming from cached state.
    func discardCache()

    /// When the latest part of a list arrived, in monotonic milliseconds; nil if the source does not track this.
    var lastListProgress: Int64? { get }
}

extension SharedSourceFeed {
    package func discardCache() {}
    package var lastListProgress: Int64? { nil }
}

/// An update from a source. Object IDs must be stable across restarts of the source and of regdns.
package enum SourceEvent<SourceObject: Sendable>: Sendable {
    /// A full listing. Objects that are not in it have been removed.
    case all([String: SourceObject])
    /// An object was added or changed, or removed if nil.
    case one(String, SourceObject?)

    func map<Other>(_ body: (SourceObject) -> Other) -> SourceEvent<Other> {
        switch self {
        case .all(let sourceObjects): .all(sourceObjects.mapValues(body))
        case .one(let id, let sourceObject): .one(id, sourceObject.map(body))
        }
    }
}

/// A failure to list or watch a source.
package struct SourceError: Error, Hashable, Sendable {
    /// The message, which is logged after the source's name.
    package let reason: String
    /// The minimum retry delay that the source requested, in milliseconds.
    package let pause: Int64

    package init(_ reason: String, pause: Int64 = 0) {
        self.reason = reason
        self.pause = pause
    }
}

/// The registrations and warnings derived from one object of a source.
package struct SourceReading: Hashable, Sendable {
    package var items: [SourceItem]
    /// Instances in the default namespace that are not ready. They are registered only while their service has
    /// min-local, which needs to count them.
    package var unready: [SourceItem] = []
    /// Complete log lines that say what was skipped and why.
    package var warnings: [String]
    /// A namespace whose registrations cannot be determined now. Its existing entries are retained.
    package var unknown: Namespace?
    /// Set if other objects may list the same IDs for instances of their own. `StickyIDs` appends it to an ID that is
    /// not free. It must be unique to the object. If it is empty, only the first instance with an ID is registered.
    package var idSuffix: String = ""
    /// IDs in the default namespace whose existing entries are retained. They are never created or changed.
    package var retainedIDs: Set<String>

    package init(
        items: [SourceItem] = [], warnings: [String] = [], unknown: Namespace? = nil, retainedIDs: Set<String> = []
    ) {
        self.items = items
        self.warnings = warnings
        self.unknown = unknown
        self.retainedIDs = retainedIDs
    }
}

extension SourceReading {
    /// A reading with the items' IDs moved to `retainedIDs`: their entries stay, but none is created or changed.
    package var retainingOnly: SourceReading { SourceReading(retainedIDs: retainedIDs.union(items.map(\.id))) }

    /// Returns the key of one of its items in the listing.
    func key(of item: SourceItem) -> SourceKey { SourceKey(namespace: item.namespace, id: item.id, suffix: idSuffix) }

    /// Gives bare zones the region of this node.
    func withDefault(region: String?) -> SourceReading {
        guard region != nil else { return self }
        var reading: SourceReading = self
        func complete(_ item: SourceItem) -> SourceItem {
            guard item.registration.instance?.locality?.region.isEmpty == true else { return item }
            return SourceItem(namespace: item.namespace, registration: item.registration.withDefault(region: region))
        }
        reading.items = items.map(complete)
        reading.unready = unready.map(complete)
        return reading
    }
}

/// A registration discovered from a source.
package struct SourceItem: Hashable, Sendable {
    /// Items are boxed, because a source's readings and the follower's tables each hold all of them.
    private final class Storage: Sendable {
        let namespace: Namespace
        let registration: Registration

        init(namespace: Namespace, registration: Registration) {
            self.namespace = namespace
            self.registration = registration
        }
    }

    private let storage: Storage

    package var namespace: Namespace { storage.namespace }
    /// The registration. `SourceFollower` sets the origin of its `instance`.
    ///
    /// Its health has either check definitions, which the server runs, or the results of checks that the source runs.
    package var registration: Registration { storage.registration }

    /// The default DNS TTL of pods and containers, in seconds. They come and go much faster than their lease expires.
    package static let defaultDNSTTL: UInt32 = 5

    /// - Parameters:
    ///   - id: Stable across listings and unique in the namespace.
    ///   - metadata: Compact JSON, like `extra`.
    ///   - dnsTTL: In seconds. With 0, the server's `--ttl` applies, up to the rest of the lease.
    ///   - neighbor: An item whose attributes are shared if they are equal, as they usually are within a service.
    package init(
        namespace: Namespace = .default, service: String, id: String, endpointType: String = "tcp", endpoint: String,
        tags: [String] = [], status: String = "UP", metadata: [UInt8]? = nil, extra: [UInt8]? = nil,
        dnsTTL: UInt32 = 0, beside neighbor: SourceItem? = nil
    ) {
        let other = neighbor?.registration.instance
        var (host, port) = (ServiceHost.none, 0)
        if case .parsed(let known, let number) = EndpointAddress(endpoint) { (host, port) = (known, number) }
        let registration = Registration(
            host: host, port: port, ttl: dnsTTL,
            instance: InstanceAttributes(
                service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
                metadata: metadata, extra: extra == other?.extra ? other?.extra : extra, origin: "", beside: other))
        self.init(namespace: namespace, registration: registration)
    }

    /// Returns a copy with the given check definitions or results.
    package func withHealth(_ health: InstanceHealth) -> SourceItem {
        SourceItem(namespace: namespace, registration: registration.withHealth(health))
    }

    /// Returns a copy with another ID.
    func replacing(id: String) -> SourceItem {
        var copy = registration
        copy.instance = registration.instance?.replacing(id: id)
        return SourceItem(namespace: namespace, registration: copy)
    }

    /// - Parameter registration: Must have an `instance`, or nothing is registered.
    package init(namespace: Namespace = .default, registration: Registration) {
        storage = Storage(namespace: namespace, registration: registration)
    }

    package static func == (a: SourceItem, b: SourceItem) -> Bool {
        a.storage === b.storage || (a.namespace == b.namespace && a.registration == b.registration)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(namespace)
        hasher.combine(registration)
    }

    /// The longest DNS TTL for an instance whose health is checked at this interval. At least 1, since 0 means unset.
    package static func dnsTTL(checkedEvery interval: Duration) -> UInt32 {
        max(1, UInt32(clamping: interval.components.seconds))
    }

    package var service: String { registration.instance?.service ?? "" }
    package var id: String { registration.instance?.id ?? "" }
    var key: SourceKey { SourceKey(namespace: namespace, id: id) }
}

/// Identifies a registration independently of its store key.
struct SourceKey: Hashable, Comparable, Sendable {
    let namespace: Namespace
    let id: String
    /// The `SourceReading.idSuffix` of a listed instance. Empty in the key of an entry.
    var suffix: String = ""

    /// The keys that the entry of a listed instance can have.
    var short: SourceKey { SourceKey(namespace: namespace, id: id) }
    var suffixed: SourceKey { SourceKey(namespace: namespace, id: id + suffix) }

    static func < (a: SourceKey, b: SourceKey) -> Bool {
        a.namespace == b.namespace ? (a.id, a.suffix) < (b.id, b.suffix) : a.namespace < b.namespace
    }
}
