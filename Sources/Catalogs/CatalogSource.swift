package import RegistryStore

/// Somebody who knows of services that do not register themselves: Docker, Kubernetes, a folder of files.
///
/// A source only says what there is. When it is asked again, what that means for the registry and who writes it is the
/// same for all of them (`CatalogFollower`).
package protocol CatalogSource: Sendable {
    /// One of the things that it lists, as it has them: a container, the content of a file.
    associatedtype Thing: Sendable

    /// Tells all that there is, then what changes, until the connection breaks or the task is cancelled.
    ///
    /// It is called anew after every break, and from time to time although nothing broke, so that nothing that was
    /// missed stays so: each call has to tell `.all` once at least. What happens while the list is being made must not
    /// be lost: who has events listens for them first. Returns when there is nothing more to be told before the next
    /// list; a source without events is one that returns after its list.
    func follow(_ tell: @escaping @Sendable (CatalogNews<Thing>) -> Void) async throws(CatalogFault)

    /// What a thing registers. Depends on nothing but the thing.
    func read(_ thing: Thing) -> CatalogReading
}

/// A source that several nodes of a cluster follow while one of them writes.
package protocol SharedCatalogSource: CatalogSource {
    /// Sends a cheap request and returns whether the source responded in time. `follow` alone can take minutes to
    /// notice that packets are being dropped, because it waits for changes.
    func isReachable(within timeout: Duration) async -> Bool

    /// Makes the next call of `follow` fetch a new list instead of resuming from cached state.
    func discardCache()

    /// When the latest part of a list arrived, in monotonic milliseconds; nil if the source does not track this.
    var lastListProgress: Int64? { get }
}

extension SharedCatalogSource {
    package func discardCache() {}
    package var lastListProgress: Int64? { nil }
}

/// What a source tells. Things have ids by which they are found again after a restart of the source, and of regdns.
package enum CatalogNews<Thing: Sendable>: Sendable {
    /// All things that there are; what is not among them has gone.
    case all([String: Thing])
    /// One that came or changed; nil: it has gone.
    case one(String, Thing?)

    func map<Other>(_ body: (Thing) -> Other) -> CatalogNews<Other> {
        switch self {
        case .all(let things): .all(things.mapValues(body))
        case .one(let id, let thing): .one(id, thing.map(body))
        }
    }
}

/// Why a source cannot be followed now.
package struct CatalogFault: Error, Hashable, Sendable {
    /// As it goes on after the name of the source.
    package let reason: String
    /// The source asks to be left alone for so many milliseconds.
    package let pause: Int64

    package init(_ reason: String, pause: Int64 = 0) {
        self.reason = reason
        self.pause = pause
    }
}

/// What came of a thing.
package struct CatalogReading: Hashable, Sendable {
    package var items: [CatalogItem]
    /// What its owner should know: what was left out, and why. Whole lines.
    package var complaints: [String]
    /// Where the thing may have registrations that nobody can tell now: what the registry has there stays.
    package var unknown: Namespace?
    /// What is added to the id of a registration where another thing has one with the same id; nil: that other one is
    /// all that is registered.
    package var mark: String?
    /// Ids of the default namespace that stay as the registry has them, and are not registered where it has none.
    package var kept: Set<String>

    package init(
        items: [CatalogItem] = [], complaints: [String] = [], unknown: Namespace? = nil, kept: Set<String> = []
    ) {
        self.items = items
        self.complaints = complaints
        self.unknown = unknown
        self.kept = kept
    }
}

extension CatalogReading {
    /// The same instances as `kept` ones: existing entries are retained, and no entry is created or changed.
    package var retainingOnly: CatalogReading { CatalogReading(kept: kept.union(items.map(\.id))) }
}

/// A registration that a source has for us.
package struct CatalogItem: Hashable, Sendable {
    package let namespace: Namespace
    /// With its `instance`, whose origin is left to `CatalogFollower`.
    package let registration: Registration

    /// The default DNS TTL of pods and containers, in seconds. They come and go much faster than their lease expires.
    package static let defaultDNSTTL: UInt32 = 5

    /// - Parameters:
    ///   - id: the same for the same service whenever it is listed, and for no other one in the namespace.
    ///   - metadata: compact JSON, as `extra` is.
    ///   - dnsTTL: in seconds; with 0, DNS responses may be cached for the rest of the lease.
    package init(
        namespace: Namespace = .default, service: String, id: String, endpointType: String = "tcp", endpoint: String,
        tags: [String] = [], status: String = "UP", metadata: [UInt8]? = nil, extra: [UInt8]? = nil,
        dnsTTL: UInt32 = 0
    ) {
        self.namespace = namespace
        var (host, port) = (ServiceHost.none, 0)
        if case .understood(let known, let number) = EndpointAddress(endpoint) { (host, port) = (known, number) }
        registration = Registration(
            host: host, port: port, ttl: dnsTTL,
            instance: InstanceAttributes(
                service: service, id: id, tags: tags, status: status, endpointType: endpointType, endpoint: endpoint,
                metadata: metadata, extra: extra, origin: ""))
    }

    /// The same with `mark` after its id.
    func marked(_ mark: String) -> CatalogItem? {
        guard let instance = registration.instance else { return nil }
        var marked = registration
        marked.instance = InstanceAttributes(
            service: instance.service, id: instance.id + mark, tags: instance.tags, status: instance.status,
            endpointType: instance.endpointType, endpoint: instance.endpoint, metadata: instance.metadata,
            extra: instance.extra, origin: "")
        return CatalogItem(namespace: namespace, registration: marked)
    }

    /// - Parameter registration: has an `instance`; without one nothing is registered.
    package init(namespace: Namespace = .default, registration: Registration) {
        self.namespace = namespace
        self.registration = registration
    }

    /// The longest DNS TTL for an instance whose health is checked at this interval. At least 1, since 0 means unset.
    static func dnsTTL(checkedEvery interval: Duration) -> UInt32 {
        max(1, UInt32(clamping: interval.components.seconds))
    }

    package var service: String { registration.instance?.service ?? "" }
    package var id: String { registration.instance?.id ?? "" }
    var key: CatalogKey { CatalogKey(namespace: namespace, id: id) }
}

/// What a registration is known by, wherever it lies.
struct CatalogKey: Hashable, Comparable, Sendable {
    let namespace: Namespace
    let id: String

    static func < (a: CatalogKey, b: CatalogKey) -> Bool {
        a.namespace == b.namespace ? a.id < b.id : a.namespace < b.namespace
    }
}
