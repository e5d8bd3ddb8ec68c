import DequeModule

/// Tracks which names are reserved: by registered instances, and for an hour after the last of them is removed.
///
/// A tag cannot take over a reserved name (see `Reservation`). A name without instances is called *retained*.
/// The caller passes the time, in monotonic milliseconds.
package struct ReservedNames {
    /// How long a name stays reserved without instances, in milliseconds.
    static let retention: Int64 = 3_600_000
    /// The default limit on names without instances, per tenant. At the limit the oldest is released early.
    static let maxRetained = 65_536

    private struct Retained {
        let reservation: Reservation
        let expiry: Int64
        /// Distinguishes it from earlier items for the same name that are still in the queue.
        let serial: UInt64
    }

    /// How many reserved names a name is derived from, and how many of those have instances.
    private struct Origins {
        var reserved: UInt32 = 0
        var held: UInt32 = 0
    }

    /// One tenant's names without instances.
    private struct Queue {
        /// Oldest first. An item is obsolete unless `serials` has its serial.
        var items = Deque<Retained>()
        /// The serial of each retained name's current item, by reservation ID.
        var serials: [Int: UInt64] = [:]

        func isCurrent(_ item: Retained) -> Bool { serials[item.reservation.id] == item.serial }

        /// Removes the oldest item, and returns its reservation unless the item is obsolete.
        mutating func popFirst() -> Reservation? {
            guard let item = items.popFirst() else { return nil }
            if items.isEmpty { items = [] }
            guard isCurrent(item) else { return nil }
            serials[item.reservation.id] = nil
            return item.reservation
        }

        /// Drops obsolete items once they are the majority, so that a flapping service cannot grow the queue.
        mutating func compact() {
            if items.count > 2 * serials.count + 64 { items = items.filter(isCurrent) }
        }
    }

    private let derivedNames: DerivedNames
    package let limit: Int
    /// The number of entries that hold each reservation, by its ID; 0 while it is retained.
    private var holders: [Int: UInt32] = [:]
    /// The names derived from reserved names (`redis` from `REDIS`), by reservation ID.
    private var derived: [Int: Origins] = [:]
    /// By tenant number.
    private var queues: [Queue]
    private var lastSerial: UInt64 = 0
    /// Names that were released early because of the limit.
    private(set) var evictions = 0
    /// All names for which `covers` is true. Nil unless the view is a replica, which must enumerate them.
    package var listed: Set<[UInt8]>?

    init(derivedNames: DerivedNames, limit: Int = maxRetained) {
        self.derivedNames = derivedNames
        self.limit = limit
        queues = derivedNames.domains.tenants.map { _ in Queue() }
    }

    /// Names that are reserved although they have no instances.
    var retainedCount: Int { queues.reduce(0) { $0 + $1.serials.count } }

    /// Whether exactly this name is reserved.
    func contains(_ reservation: Reservation) -> Bool { holders[reservation.id] != nil }

    /// Whether exactly this name is reserved by an entry that still exists.
    package func isHeld(_ reservation: Reservation) -> Bool { holders[reservation.id] ?? 0 > 0 }

    /// Whether a service with instances has this name, or a name that it is derived from.
    package func isServiceName(_ name: [UInt8]) -> Bool { isInUse(Reservation(.service, name)) }

    /// Like `isServiceName`, but also true while the name is retained.
    package func isRecentServiceName(_ name: [UInt8]) -> Bool { covers(Reservation(.service, name)) }

    /// Like `covers`, but ignores retained names.
    private func isInUse(_ reservation: Reservation) -> Bool {
        isHeld(reservation) || derived[reservation.id]?.held ?? 0 > 0
    }

    /// Whether this name is reserved, or is derived from a reserved name.
    func covers(_ reservation: Reservation) -> Bool { contains(reservation) || derived[reservation.id] != nil }

    /// Whether a reservation of any kind covers a name.
    func covers(_ name: [UInt8], includingRetained: Bool = true) -> Bool {
        [Reservation(.service, name), Reservation(.namespace, name)].contains {
            includingRetained ? covers($0) : isInUse($0)
        }
    }

    /// Adds `count` holders. Returns the names that were not reserved before.
    mutating func hold(_ reservation: Reservation, count: UInt32 = 1) -> [[UInt8]] {
        let before = holders[reservation.id]
        holders[reservation.id] = (before ?? 0) &+ count
        if before == 0 { queues[tenant(of: reservation)].serials[reservation.id] = nil }
        guard before ?? 0 == 0 else { return [] }
        let others = derivedNames(of: reservation)
        for other in others { derived[other.id, default: Origins()].held += 1 }
        guard before == nil else { return [] }
        for other in others { derived[other.id]?.reserved += 1 }
        let names = [reservation.name] + others.map(\.name)
        listed?.formUnion(names)
        return names
    }

    /// Removes a holder. Returns the names that are no longer reserved, such as those evicted to retain this one.
    ///
    /// - Parameter retains: Whether the name is retained if that was its last holder.
    mutating func release(_ reservation: Reservation, retains: Bool = true, now: () -> Int64) -> [[UInt8]] {
        guard let before = holders[reservation.id], before > 0 else { return [] }
        holders[reservation.id] = before - 1
        guard before == 1 else { return [] }
        for other in derivedNames(of: reservation) { derived[other.id]?.held -= 1 }
        guard retains else { return forget(reservation) }
        let tenant = tenant(of: reservation)
        lastSerial += 1
        queues[tenant].serials[reservation.id] = lastSerial
        queues[tenant].items.append(
            Retained(reservation: reservation, expiry: now() + Self.retention, serial: lastSerial))
        queues[tenant].compact()
        var names: [[UInt8]] = []
        while queues[tenant].serials.count > limit {
            guard let oldest = queues[tenant].popFirst() else { continue }
            evictions += 1
            names += forget(oldest)
        }
        return names
    }

    /// Releases up to `count` names whose retention has expired, and returns them; nil if nothing was due.
    mutating func expire(now: Int64, count: Int) -> [[UInt8]]? {
        guard let tenant = queues.firstIndex(where: { $0.items.first.map { $0.expiry <= now } ?? false }) else {
            return nil
        }
        var names: [[UInt8]] = []
        for _ in 0..<count {
            guard let expiry = queues[tenant].items.first?.expiry, expiry <= now else { break }
            if let expired = queues[tenant].popFirst() { names += forget(expired) }
        }
        return names
    }

    /// Ends a reservation, and returns its name and the names derived from it.
    private mutating func forget(_ reservation: Reservation) -> [[UInt8]] {
        holders[reservation.id] = nil
        let others = derivedNames(of: reservation)
        for other in others {
            derived[other.id]?.reserved -= 1
            if derived[other.id]?.reserved == 0 { derived[other.id] = nil }
        }
        let names = [reservation.name] + others.map(\.name)
        for name in names where listed != nil && !covers(name) { listed?.remove(name) }
        return names
    }

    private func derivedNames(of reservation: Reservation) -> [Reservation] {
        guard derivedNames.kind(of: reservation.name) != .host else { return [] }
        return derivedNames.claimed(by: reservation.name).map { Reservation(reservation.kind, $0.name) }
    }

    private func tenant(of reservation: Reservation) -> Int {
        derivedNames.domains.owner(of: reservation.name) ?? Domains.defaultTenant
    }
}
