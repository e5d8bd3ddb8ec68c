import Basics

/// The entries of one namespace under their three orders. Every change costs O(log n).
final class NamespaceIndex {
    let space: EntrySpace
    private(set) var byKey = OrderedTree<KeyOrder>()
    private(set) var byID = OrderedTree<IDOrder>()
    private(set) var byService = OrderedTree<ServiceOrder>()
    /// Distinct service names.
    private(set) var serviceCount = 0
    /// The estimated size of all entries, in bytes.
    private(set) var entryBytes = 0
    private(set) var spellings = ServiceSpellings()
    /// By id, those who would be shown under it if another one were not. Few ids have any.
    private var waiting: [[UInt8]: WaitingClaims] = [:]
    /// Who wrote last is told by mod revisions, which the nodes of a mirror share, not by versions.
    let ranksByRevision: Bool
    /// Memory for what is looked for.
    private var probe: [UInt8] = []

    init(namespace: Namespace, ranksByRevision: Bool = false) {
        space = EntrySpace(namespace)
        self.ranksByRevision = ranksByRevision
    }

    var namespace: Namespace { space.namespace }
    var isEmpty: Bool { byKey.isEmpty }

    /// Puts `current` in the place of `previous`; either may be nil. Both have the same key when both are given. The
    /// id of `current` must be free or held by `previous`.
    ///
    /// - Parameter neighbour: an entry of this index that is probably of the same service.
    func replace(_ previous: Entry?, by current: Entry?, beside neighbour: Entry? = nil) {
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
        if let previous, Self.sharesPlaces(previous, current) {
            place(current)
        } else {
            if let previous { unlist(previous) }
            if current.isVisibleInstance { list(current, beside: previous == nil ? neighbour : nil) }
        }
    }

    /// Entries from which on two processors make the indexes sooner than one.
    private static let longCount = 10_000

    /// Entries that are on their way into an index, with its orders as they will be. Any thread can make it.
    struct Addition: Sendable {
        /// Those whose ids others have as well: they are left out.
        private(set) var contested: [Entry] = []
        fileprivate var byKey: OrderedTree<KeyOrder>
        fileprivate var byID: OrderedTree<IDOrder>
        fileprivate var byService: OrderedTree<ServiceOrder>
        /// Services that have had no instance.
        fileprivate private(set) var newServices: [String] = []
        fileprivate private(set) var addedBytes = 0

        /// For entries of new keys that are given in their order, each shown under the id that is its first choice, or
        /// not at all. The index may not change meanwhile.
        mutating func add(_ entries: [Entry]) {
            let isLong = entries.count >= longCount
            let shown = entries.filter(\.isVisibleInstance)
            let sorted = Ahead(isLong: isLong) { ServiceOrder.sorted(shown) }
            let keys = Ahead(isLong: isLong) { [byKey] in byKey.with(all: entries) }
            let (ids, hasEqual) = IDOrder.sort(shown)
            let services = sorted.take()
            let others = hasEqual || !byID.isEmpty ? contested(among: ids) : []
            guard others.isEmpty else {
                contested = entries.filter { others.contains(ObjectIdentifier($0)) }
                return add(entries.filter { !others.contains(ObjectIdentifier($0)) })
            }
            let listed = Ahead(isLong: isLong) { [byService] in byService.with(all: services) }
            var last: String?
            for service in services.lazy.compactMap(\.indexedService) {
                guard last.map({ !ByteOrder.same($0, service) }) ?? true else { continue }
                last = service
                if !byService.hasInstance(of: service) { newServices.append(service) }
            }
            for entry in entries { addedBytes += entry.cost }
            byID = byID.with(all: ids)
            byService = listed.take()
            byKey = keys.take()
        }

        /// Those of entries in the order of their ids that are not alone with these.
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

    /// To what is here now.
    var addition: Addition { Addition(byKey: byKey, byID: byID, byService: byService) }

    func take(_ addition: Addition) {
        (byKey, byID, byService) = (addition.byKey, addition.byID, addition.byService)
        entryBytes += addition.addedBytes
        serviceCount += addition.newServices.count
        for service in addition.newServices { spellings.insert(service) }
    }

    /// Takes out entries that are given in the order of their keys.
    func remove(all entries: [Entry]) {
        if !waiting.isEmpty { for entry in entries { stopWaiting(entry) } }
        byKey.remove(all: entries)
        // Entries of many services lie side by side in the order of keys, mostly in that of services as well.
        var services: [String] = []
        var shownCount = 0
        var isInOrder = true
        for entry in entries {
            entryBytes -= entry.cost
            guard let service = entry.indexedService else { continue }
            shownCount += 1
            if let last = services.last {
                let order = ByteOrder.compare(last, service)
                if order == 0 { continue }
                if order > 0 { isInOrder = false }
            }
            services.append(service)
        }
        let shown = shownCount == entries.count ? entries : entries.filter(\.isVisibleInstance)
        byID.remove(scattered: shown)
        byService.remove(all: isInOrder ? shown : ServiceOrder.sorted(shown))
        if !isInOrder { services = services.sorted { ByteOrder.compare($0, $1) < 0 } }
        for (place, service) in services.enumerated() where !hasInstance(of: service) {
            if place == 0 || !ByteOrder.same(services[place - 1], service) { endService(service) }
        }
    }

    /// All orders as they are: who keeps them frees what is taken out later on.
    var orders: any Sendable { (byKey, byID, byService) }

    private static func sharesPlaces(_ a: Entry, _ b: Entry) -> Bool {
        if let identity = a.derivedIdentity, identity === b.derivedIdentity { return true }
        guard let service = a.indexedService, let id = a.indexedID, let otherService = b.indexedService,
            let otherID = b.indexedID
        else { return false }
        return ByteOrder.same(service, otherService) && ByteOrder.same(id, otherID)
    }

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

    /// Whether any entry would be shown under an id that another one has.
    var hasWaiting: Bool { !waiting.isEmpty }

    /// Who gets an id when it is free.
    func firstWaiting(for id: String) -> Entry? {
        waiting.isEmpty ? nil : waiting[Array(id.utf8)]?.first
    }

    private func list(_ entry: Entry, beside neighbour: Entry?) {
        if let service = entry.indexedService,
            !(neighbour?.indexedService.map { ByteOrder.same($0, service) } ?? false), !hasInstance(of: service)
        {
            serviceCount += 1
            spellings.insert(service)
        }
        place(entry)
    }

    /// Puts an entry where its id and its service are, or in the place of the one that is there.
    private func place(_ entry: Entry) {
        IDOrder.sortBytes(of: entry).write(into: &probe)
        byID.insert(entry, probe: probe)
        ServiceOrder.sortBytes(of: entry).write(into: &probe)
        byService.insert(entry, probe: probe)
    }

    private func unlist(_ entry: Entry) {
        guard let id = entry.indexedID else { return }
        byID.remove(IDOrder.probe(id))
        byService.remove(ServiceOrder.sortBytes(of: entry).joined)
        if let service = entry.indexedService, !hasInstance(of: service) { endService(service) }
    }

    private func endService(_ service: String) {
        serviceCount -= 1
        spellings.remove(service)
    }

    private func hasInstance(of service: String) -> Bool { byService.hasInstance(of: service) }

    /// The entry that is shown under this id.
    func find(id: String) -> Entry? {
        SortBytes(id).write(into: &probe)
        return byID.find(probe)
    }

    /// Instances of a service. O(log n).
    func instanceCount(of service: String) -> Int { byService.instanceCount(of: service) }

    /// An entry listed next to where an instance of `service` would be, whose texts a new entry may share.
    func listedNeighbour(ofService service: String) -> Entry? {
        let probe = ServiceOrder.end(service)
        return byService.last(before: probe) ?? byService.first(atOrAfter: probe)
    }
}

extension OrderedTree<ServiceOrder> {
    func hasInstance(of service: String) -> Bool {
        last(before: ServiceOrder.end(service)).map { ByteOrder.same($0.indexedService ?? "", service) } ?? false
    }

    /// The entries of one service in key order, or of all in the order of services.
    func instances(of service: String?) -> [Entry] {
        guard let service else { return elements }
        var result: [Entry] = []
        forEach(from: ServiceOrder.start(service)) { entry in
            guard ByteOrder.same(entry.indexedService ?? "", service) else { return false }
            result.append(entry)
            return true
        }
        return result
    }

    /// Instances of a service. O(log n).
    func instanceCount(of service: String) -> Int {
        rank(ServiceOrder.end(service)) - rank(ServiceOrder.start(service))
    }

    /// The service names in byte order, the first `limit` of them. O(services * log n).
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
