import Catalogs

/// The instances that another registry lists, plus those that recently disappeared without a deletion event.
///
/// A restarted registry is empty until its services have registered again. Missing instances are retained for that
/// long, so that the restart does not empty this registry too. They may also have been deleted, so they must never be
/// registered again from this list.
struct RetainingList<Thing: Hashable & Sendable>: Sendable {
    /// One instance of the list.
    struct Element: Hashable, Sendable {
        let thing: Thing
        /// Whether the other registry no longer lists it.
        let isMissing: Bool

        /// What the instance registers: `read` of it while it is listed. A missing one only retains its entries.
        func reading(_ read: (Thing) -> CatalogReading) -> CatalogReading {
            isMissing ? read(thing).retainingOnly : read(thing)
        }
    }

    private struct Known: Sendable {
        var thing: Thing
        /// Monotonic milliseconds; nil while it is listed.
        var missingSince: Int64?
    }

    /// Milliseconds that missing instances are retained: Eureka's default lease, the longest in common use.
    static var patience: Int64 { 90_000 }

    private var known: [String: Known] = [:]

    init() {}

    /// All instances, including the missing ones.
    var all: [String: Element] {
        known.mapValues { Element(thing: $0.thing, isMissing: $0.missingSince != nil) }
    }

    /// The ids of the missing instances.
    var missing: Set<String> { Set(known.filter { $0.value.missingSince != nil }.keys) }

    /// The instances that the other registry currently lists.
    var listed: some Sequence<Thing> { known.values.lazy.filter { $0.missingSince == nil }.map(\.thing) }

    /// Applies a listing.
    ///
    /// - Parameters:
    ///   - part: Selects the instances that the listing covers; nil means all.
    ///   - isDoubtful: Whether the listing may omit instances that still exist.
    /// - Returns: Whether `all` changed.
    mutating func take(
        _ list: [String: Thing], part: ((Thing) -> Bool)? = nil, isDoubtful: Bool, now: Int64
    ) -> Bool {
        var isChanged = false
        for (id, old) in known where list[id] == nil && old.missingSince == nil && part?(old.thing) ?? true {
            known[id] = isDoubtful ? Known(thing: old.thing, missingSince: now) : nil
            isChanged = true
        }
        for (id, thing) in list { isChanged = set(id, thing) || isChanged }
        return drop(now: now) || isChanged
    }

    /// Adds or updates an instance, or removes it if `thing` is nil. Returns whether `all` changed.
    mutating func set(_ id: String, _ thing: Thing?) -> Bool {
        defer { known[id] = thing.map { Known(thing: $0) } }
        return known[id]?.thing != thing || known[id]?.missingSince != nil
    }

    /// Drops instances that have been missing for too long. Returns whether there were any.
    mutating func drop(now: Int64) -> Bool {
        let over = known.filter { $0.value.missingSince.map { now - $0 >= Self.patience } ?? false }
        for id in over.keys { known[id] = nil }
        return !over.isEmpty
    }
}
