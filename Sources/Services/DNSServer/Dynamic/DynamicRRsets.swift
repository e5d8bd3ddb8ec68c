package import DNSWire
package import RegistryStore

/// The dynamic records at one name, reduced to valid RRsets.
///
/// Concurrent updates on different nodes can leave several CNAMEs, a CNAME beside other types, or different TTLs in one
/// RRset. The rules here depend only on the set of records, so all nodes serve the same result.
package struct DynamicRRsets: Sendable {
    /// All records, including the hidden ones, in no particular order.
    package let records: [DynamicRecord]

    package init(_ records: [DynamicRecord]) { self.records = records }

    /// True for an empty non-terminal.
    package var isEmpty: Bool { records.isEmpty }

    /// Whether there are records other than CNAMEs.
    package var hasData: Bool { records.contains { $0.type != .cname } }

    /// The types other than CNAME, in ascending order.
    package var dataTypes: [RRType] {
        Set(records.lazy.map(\.type)).subtracting([.cname]).sorted { $0.rawValue < $1.rawValue }
    }

    /// The newest CNAME, or nil if the name has records of another type (RFC 2181 section 10.1).
    package var alias: DynamicRecord? {
        guard !hasData else { return nil }
        return records.max { a, b in
            a.updatedAt == b.updatedAt ? a.rdata.lexicographicallyPrecedes(b.rdata) : a.updatedAt < b.updatedAt
        }
    }

    /// Returns the records of a type, and the lowest of their TTLs (RFC 2181 section 5.2). Nil if there are none.
    package subscript(type: RRType) -> (records: [DynamicRecord], ttl: UInt32)? {
        if type == .cname { return alias.map { ([$0], $0.ttl) } }
        let found = records.filter { $0.type == type }
        return found.lazy.map(\.ttl).min().map { (found, $0) }
    }
}
