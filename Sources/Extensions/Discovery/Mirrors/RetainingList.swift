/// The instances that another registry lists, plus those that recently disappeared without a deletion event.
///
/// A restarted registry is empty until its services have registered again. Missing instances are retained for that
/// long, so that the restart does not empty this registry too. They may also have been deleted, so they must never be
/// registered again from this list.
package struct RetainingList<SourceObject: Hashable & Sendable>: Sendable {
    /// One instance of the list.
    package struct Element: Hashable, Sendable {
        package let sourceObject: SourceObject
        /// Whether the other registry no longer lists it.
        package let isMissing: Bool

        /// Converts the instance to registrations with `read`. For a missing instance, the result keeps its existing
        /// entries but writes nothing.
        package func reading(_ read: (SourceObject) -> SourceReading) -> SourceReading {
            isMissing ? read(sourceObject).retainingOnly : read(sourceObject)
        }
    }

    private struct Known: Sendable {
        var sourceObject: SourceObject
        /// Monotonic milliseconds; nil while it is listed.
        var missingSince: Int64?
    }

    /// Milliseconds that missing instances are retained: Eureka's default lease, the longest in common use.
    static var retentionMilliseconds: Int64 { 90_000 }

    private var known: [String: Known] = [:]

    package init() {}

    /// All instances, including the missing ones.
    package var all: [String: Element] {
        known.mapValues { Element(sourceObject: $0.sourceObject, isMissing: $0.missingSince != nil) }
    }

    /// The ids of the missing instances.
    package var missing: Set<String> { Set(known.filter { $0.value.missingSince != nil }.keys) }

    /// The instances that the other registry currently lists.
    package var listed: some Sequence<SourceObject> {
        known.values.lazy.filter { $0.missingSince == nil }.map(\.sourceObject)
    }

    /// Applies a listing.
    ///
    /// - Parameters:
    ///   - part: Selects the instances that the listing covers; nil means all.
    ///   - mayBeIncomplete: Whether the listing may omit instances that still exist.
    /// - Returns: Whether `all` changed.
    package mutating func take(
        _ list: [String: SourceObject], part: ((SourceObject) -> Bool)? = nil, mayBeIncomplete: Bool, now: Int64
    ) -> Bool {
        var isChanged = false
        for (id, old) in known where list[id] == nil && old.missingSince == nil && part?(old.sourceObject) ?? true {
            known[id] = mayBeIncomplete ? Known(sourceObject: old.sourceObject, missingSince: now) : nil
            isChanged = true
        }
        for (id, sourceObject) in list { isChanged = set(id, sourceObject) || isChanged }
        return drop(now: now) || isChanged
    }

    /// Adds or updates an instance, or removes it if `sourceObject` is nil. Returns whether `all` changed.
    package mutating func set(_ id: String, _ sourceObject: SourceObject?) -> Bool {
        defer { known[id] = sourceObject.map { Known(sourceObject: $0) } }
        return known[id]?.sourceObject != sourceObject || known[id]?.missingSince != nil
    }

    /// Drops instances that have been missing for too long. Returns whether there were any.
    package mutating func drop(now: Int64) -> Bool {
        let expired = known.filter { $0.value.missingSince.map { now - $0 >= Self.retentionMilliseconds } ?? false }
        for id in expired.keys { known[id] = nil }
        return !expired.isEmpty
    }
}
