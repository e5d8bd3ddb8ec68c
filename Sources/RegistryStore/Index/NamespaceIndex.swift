import Basics

/// The entries of one namespace, indexed by key, by instance ID, by service and by host. Every change costs O(log n).
final class NamespaceIndex {
    /// The namespace, as an object that the entries share.
    let namespaceBox: NamespaceBox
    private(set) var byKey = OrderedTree<KeyOrder>()
    private(set) var byID = OrderedTree<IDOrder>()
    private(set) var byService = OrderedTree<ServiceOrder>()
    private(set) var byHost = OrderedTree<HostOrder>()
    /// The number of distinct service names.
    private(set) var serviceCount = 0
    /// The estimated size of all entries, in bytes.
    private(set) var entryBytes = 0
    private(set) var spellings = ServiceSpellings()
    /// For each contested ID, the entries that are waiting for it. Few IDs are contested.
    private var waiting: [[UInt8]: WaitingClaims] = [:]
    /// Whether competing claims are ranked by mod revision instead of by version. In a mirror, only revisions are the
    /// same on all nodes.
    let ranksByRevision: Bool
    /// A reusable buffer for search keys.
    private var probe: [UInt8] = []

    init(namespace: Namespace, ranksByRevision: Bool = false) {
        namespaceBox = NamespaceBox(namespace)
        self.ranksByRevision = ranksByRevision
    }

    var namespace: Namespace { namespaceBox.namespace }
    var isEmpty: Bool { byKey.isEmpty }

    /// Replaces `previous` with `current`. Either may be nil; if both are given, they have the same key. The ID of
    /// `current` must be free or held by `previous`.
    ///
    /// - Parameter neighbor: An entry in this index that probably belongs to the same service.
    func replace(_ previous: Entry?, by current: Entry?, beside neighbor: Entry? = nil) {
        entryBytes += (current?.cost ?? 0) - (previous?.cost ?? 0)
        if let previous { stopWaiting(previous) }
        guard let current else {
            if let previous {
                unlist(previous)
                byKey.remove(previous.key)
            }
            return
        }
        wait(current)
        byKey.insert(current)
        if let previous, Self.hasSameIndexPositions(previous, current) {
            if previous.host != current.host { byHost.remove(HostOrder.sortBytes(of: previous).joined) }
            insertIntoLookups(current)
        } else {
            if let previous { unlist(previous) }
            if current.isVisibleInstance { list(current, beside: previous == nil ? neighbor : nil) }
        }
    }

    /// The number of entries from which building the indexes in parallel is faster.
    private static let longCount = 10_000

    /// A copy of the indexes to which entries are added in bulk. It can be built on any thread.
    struct Addition: Sendable {
        /// The entries that were left out because their IDs are contested.
        private(set) var contested: [Entry] = []
        fileprivate var byKey: OrderedTree<KeyOrder>
        fileprivate var byID: OrderedTree<IDOrder>
        fileprivate var byService: OrderedTree<ServiceOrder>
        fileprivate var byHost: OrderedTree<HostOrder>
        /// The services that had no instance before.
        fileprivate private(set) var newServices: [String] = []
        fileprivate private(set) var addedBytes = 0

        /// Adds entries with new keys, sorted by key. Each must have its preferred ID or not be an instance. The
        /// original index must not change until the addition is applied.
        mutating func add(_ entries: [Entry]) {
            let isLong = entries.count >= longCount
            let instances = entries.filter(\.isVisibleInstance)
            let sorted = BackgroundResult(isLong: isLong) { ServiceOrder.sorted(instances) }
            let keys = BackgroundResult(isLong: isLong) { [byKey] in byKey.with(all: entries) }
            let (ids, hasEqual) = IDOrder.sort(instances)
            let services = sorted.take()
            let others = hasEqual || !byID.isEmpty ? contested(among: ids) : []
            guard others.isEmpty else {
                contested = entries.filter { others.contains(ObjectIdentifier($0)) }
                return add(entries.filter { !others.contains(ObjectIdentifier($0)) })
            }
            let listed = BackgroundResult(isLong: isLong) { [byService] in byService.with(all: services) }
            let hosts = BackgroundResult(isLong: isLong) { [byHost] in byHost.with(all: HostOrder.sorted(instances)) }
            var last: String?
            for service in services.lazy.compactMap(\.indexedService) {
                guard last.map({ !ByteOrder.same($0, service) }) ?? true else { continue }
                last = service
                if !byService.hasInstance(of: service) { newServices.append(service) }
            }
            for entry in entries { addedBytes += entry.cost }
            byID = byID.with(all: ids)
            byService = listed.take()
            byHost = hosts.take()
            byKey = keys.take()
        }

        /// Returns the entries whose ID is duplicated in `entries` or already in the index. `entries` must be sorted by
        /// ID.
        private func contested(among entries: [Entry]) -> Set<ObjectIdentifier> {
            var contested: Set<ObjectIdentifier> = []
            for (entry, next) in zip(entries, entries.dropFirst()) where !IDOrder.isBefore(entry, next) {
                contested.insert(ObjectIdentifier(entry))
                contested.insert(ObjectIdentifier(next))
            }
            guard !byID.isEmpty else { return contested }
            for entry in entries where entry.indexedID.flatMap({ byID.find(IDOrder.probe($0)) }) != nil {
                contested.insert(ObjectIdentifier(entry))
            }
            return contested
        }
    }

    /// An empty bulk addition based on the current indexes.
    var addition: Addition { Addition(byKey: byKey, byID: byID, byService: byService, byHost: byHost) }

    /// Replaces the indexes with those of a completed bulk addition.
    func take(_ addition: Addition) {
        (byKey, byID, byService, byHost) = (addition.byKey, addition.byID, addition.byService, addition.byHost)
        entryBytes += addition.addedBytes
        serviceCount += addition.newServices.count
        for service in addition.newServices { spellings.insert(service) }
    }

    /// Removes entries, which must be sorted by key.
    func remove(all entries: [Entry]) {
        if !waiting.isEmpty { for entry in entries { stopWaiting(entry) } }
        byKey.remove(all: entries)
        // Key order groups entries by service, and usually matches service order as well.
        var services: [String] = []
        var visibleCount = 0
        var isInOrder = true
        for entry in entries {
            entryBytes -= entry.cost
            guard let service = entry.indexedService else { continue }
            visibleCount += 1
            if let last = services.last {
                let order = ByteOrder.compare(last, service)
                if order == 0 { continue }
                if order > 0 { isInOrder = false }
            }
            services.append(service)
        }
        let instances = visibleCount == entries.count ? entries : entries.filter(\.isVisibleInstance)
        byID.remove(scattered: instances)
        byHost.remove(scattered: instances)
        byService.remove(all: isInOrder ? instances : ServiceOrder.sorted(instances))
        if !isInOrder { services = services.sorted { ByteOrder.compare($0, $1) < 0 } }
        for (position, service) in services.enumerated() where !hasInstance(of: service) {
            if position == 0 || !ByteOrder.same(services[position - 1], service) {
                endService(service)
            }
        }
    }

    /// A snapshot of all trees. Holding it defers freeing the nodes that are removed later.
    var treeSnapshot: any Sendable { (byKey, byID, byService, byHost) }

    private static func hasSameIndexPositions(_ a: Entry, _ b: Entry) -> Bool {
        if let identity = a.derivedIdentity, identity === b.derivedIdentity { return true }
        guard let service = a.indexedService, let id = a.indexedID, let otherService = b.indexedService,
            let otherID = b.indexedID
        else { return false }
        return ByteOrder.same(service, otherService) && ByteOrder.same(id, otherID)
    }

    /// Queues the entry for each ID that it would prefer but that another entry holds.
    private func wait(_ entry: Entry) {
        let missed = entry.missedIDs
        guard !missed.isEmpty else { return }
        let order = claimOrder(key: entry.key, version: entry.version, modRevision: entry.modRevision)
        for (id, isClaim) in missed {
            let claims = waiting[Array(id.utf8)] ?? WaitingClaims()
            claims.insert(WaitingClaim(entry: entry, order: Self.waitingOrder(isClaim: isClaim, order)))
            waiting[Array(id.utf8)] = claims
        }
    }

    private func stopWaiting(_ entry: Entry) {
        guard !waiting.isEmpty, entry.derivedIdentity != nil else { return }
        let order = claimOrder(key: entry.key, version: entry.version, modRevision: entry.modRevision)
        for (id, isClaim) in entry.missedIDs {
            guard let claims = waiting[Array(id.utf8)] else { continue }
            claims.remove(Self.waitingOrder(isClaim: isClaim, order))
            if claims.isEmpty { waiting[Array(id.utf8)] = nil }
        }
    }

    /// Whether any entry is waiting for an ID that another entry holds.
    var hasWaiting: Bool { !waiting.isEmpty }

    /// Returns the entry that gets `id` next when it is freed.
    func firstWaiting(for id: String) -> Entry? {
        waiting.isEmpty ? nil : waiting[Array(id.utf8)]?.first
    }

    /// Adds an instance to the ID, service and host indexes, and counts its service if that is new.
    private func list(_ entry: Entry, beside neighbor: Entry?) {
        if let service = entry.indexedService,
            !(neighbor?.indexedService.map { ByteOrder.same($0, service) } ?? false), !hasInstance(of: service)
        {
            serviceCount += 1
            spellings.insert(service)
        }
        insertIntoLookups(entry)
    }

    /// Inserts an entry into the ID, service and host indexes, replacing any entry at the same position.
    private func insertIntoLookups(_ entry: Entry) {
        IDOrder.sortBytes(of: entry).write(into: &probe)
        byID.insert(entry, probe: probe)
        ServiceOrder.sortBytes(of: entry).write(into: &probe)
        byService.insert(entry, probe: probe)
        HostOrder.sortBytes(of: entry).write(into: &probe)
        byHost.insert(entry, probe: probe)
    }

    /// Removes an instance from the ID, service and host indexes, and its service if no instance remains.
    private func unlist(_ entry: Entry) {
        guard let id = entry.indexedID else { return }
        byID.remove(IDOrder.probe(id))
        byHost.remove(HostOrder.sortBytes(of: entry).joined)
        byService.remove(ServiceOrder.sortBytes(of: entry).joined)
        if let service = entry.indexedService, !hasInstance(of: service) { endService(service) }
    }

    private func endService(_ service: String) {
        serviceCount -= 1
        spellings.remove(service)
    }

    private func hasInstance(of service: String) -> Bool { byService.hasInstance(of: service) }

    /// Returns the entry with this instance ID.
    func find(id: String) -> Entry? {
        SortBytes(id).write(into: &probe)
        return byID.find(probe)
    }

    /// Returns the number of instances of a service. O(log n).
    func instanceCount(of service: String) -> Int { byService.instanceCount(of: service) }

    /// Returns an entry adjacent to where an instance of `service` would sort, whose strings a new entry may share.
    func listedNeighbor(ofService service: String) -> Entry? {
        let probe = ServiceOrder.end(service)
        return byService.last(before: probe) ?? byService.first(atOrAfter: probe)
    }
}

extension OrderedTree<HostOrder> {
    /// Returns the instances of a host in key order.
    func instances(on host: ServiceHost) -> [Entry] {
        var found: [Entry] = []
        forEachInstance(on: host) { entry in
            found.append(entry)
            return true
        }
        return found
    }

    /// Visits the instances of a host in key order, until `body` returns false.
    func forEachInstance(on host: ServiceHost, _ body: (Entry) -> Bool) {
        var remaining: Int = instanceCount(on: host)
        guard remaining > 0 else { return }
        let host: ServiceHost = host.folded
        forEach(from: HostOrder.bounds(of: host).start) { entry in
            remaining -= 1
            return (entry.host?.folded != host || body(entry)) && remaining > 0
        }
    }

    /// Returns an upper bound on the number of instances of a host. O(log n).
    func instanceCount(on host: ServiceHost) -> Int {
        let (start, end) = HostOrder.bounds(of: host)
        return rank(end) - rank(start)
    }
}

extension OrderedTree<ServiceOrder> {
    func hasInstance(of service: String) -> Bool {
        last(before: ServiceOrder.end(service)).map { ByteOrder.same($0.indexedService ?? "", service) } ?? false
    }

    /// Returns the instances of one service in key order, or all instances in service order if `service` is nil.
    func instances(of service: String?) -> [Entry] {
        guard let service else { return elements }
        let count: Int = instanceCount(of: service)
        guard count > 0 else { return [] }
        var result: [Entry] = []
        result.reserveCapacity(count)
        forEach(from: ServiceOrder.start(service)) { entry in
            result.append(entry)
            return result.count < count
        }
        return result
    }

    /// Returns the number of instances of a service. O(log n).
    func instanceCount(of service: String) -> Int {
        rank(ServiceOrder.end(service)) - rank(ServiceOrder.start(service))
    }

    /// Returns the first `limit` service names in byte order. O(services * log n).
    func serviceNames(limit: Int = .max) -> [String] {
        var result: [String] = []
        var next = first(atOrAfter: [])
        while result.count < limit, let service = next?.indexedService {
            result.append(service)
            next = first(atOrAfter: ServiceOrder.end(service))
        }
        return result
    }
}
