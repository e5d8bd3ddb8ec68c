/// What an API declares about its entries, so that the store can limit and merge them without knowing the API.
///
/// A profile affects only the memory estimate of this node and the writes that are made on it. Nodes of one cluster can
/// therefore have different profiles.
package struct APIProfile: Sendable {
    /// The `InstanceAttributes.origin` of the API's instances.
    package let origin: String
    /// Returns the memory that the API holds for an instance, given its `extra`.
    let instanceBytes: @Sendable ([UInt8]) -> Int
    /// The `Entry.cost` of the `ScopeRecord`s that the estimate of each instance has room for.
    package var scopeRecordBytes: Int = 0
    /// The kind of namespace in which the API stores records of its own, if any.
    package var recordKind: Namespace.Kind?
    /// Returns the memory that the API holds for such a record, given its value.
    package var recordBytes: @Sendable ([UInt8]) -> Int = { _ in 0 }
    /// Returns the results of the checks in such a record and the node that runs them, given its key and value.
    package var recordHealth: @Sendable (_ key: [UInt8], _ value: [UInt8]) -> InstanceHealth? = { _, _ in nil }
    /// The key prefix of the records that the API must write to release a lock, which even a full store accepts.
    package var releasePrefix: [UInt8]?
    /// The key prefix of the records whose leases measure the heartbeats of TTL checks.
    package var heartbeatPrefix: [UInt8]?

    package init(origin: String, instanceBytes: @escaping @Sendable ([UInt8]) -> Int) {
        self.origin = origin
        self.instanceBytes = instanceBytes
    }
}

extension [APIProfile] {
    /// Returns the memory that an API holds for one of its instances or records, or nil for other entries.
    func bytes(of entry: Entry) -> Int? {
        guard let rare = entry.rare else { return nil }
        guard let value = rare.storedValue else {
            return first { $0.origin == entry.common.origin }?.instanceBytes(rare.extra ?? [])
        }
        return entry.isAPIRecord ? first { $0.recordKind == entry.namespace.kind }?.recordBytes(value) : nil
    }

    /// Returns the health that an API's record has with the given value, or nil if it has no checks.
    func health(of value: [UInt8], at entry: Entry) -> InstanceHealth? {
        entry.isAPIRecord ? first { $0.recordKind == entry.namespace.kind }?.recordHealth(entry.key, value) : nil
    }

    /// Returns whether a key is a record that only regdns writes, and whose lease measures heartbeats.
    func isHeartbeat(_ key: [UInt8], in namespace: Namespace) -> Bool {
        namespace.kind == .health
            || contains { $0.heartbeatPrefix.map(key.starts) == true && $0.recordKind == namespace.kind }
    }

    func releasesLock(_ entry: Entry) -> Bool {
        contains { $0.releasePrefix.map(entry.key.starts) == true && $0.recordKind == entry.namespace.kind }
    }
}

extension Entry {
    /// Whether this is a record of an API, such as a node or a check, and not a key that a client wrote.
    var isAPIRecord: Bool { namespace.kind?.holdsAPIRecords == true && key.first != UInt8(ascii: "/") }
}
