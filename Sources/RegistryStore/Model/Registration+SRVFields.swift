/// The SRV fields that are exactly 0, as in RFC 2782.
///
/// A stored 0 selects the default, so an exact 0 is stored as 1, with a marker in the first field of the instance's
/// `extra`. Releases up to 0.3.0 preserve the marker and serve 1.
package struct ZeroFields: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    package static let priority: ZeroFields = ZeroFields(rawValue: 1)
    package static let weight: ZeroFields = ZeroFields(rawValue: 2)

    /// How `extra` starts for each combination.
    private static let markers: [(fields: ZeroFields, start: [UInt8])] = [
        (.priority, Array(#"{"_zero":["priority"]"#.utf8)),
        (.weight, Array(#"{"_zero":["weight"]"#.utf8)),
        ([.priority, .weight], Array(#"{"_zero":["priority","weight"]"#.utf8)),
    ]

    /// Reads the marker. O(1).
    package init(in extra: [UInt8]?) {
        guard let extra, extra.count > 2, extra[2] == UInt8(ascii: "_") else {
            self = []
            return
        }
        self = Self.markers.first { extra.starts(with: $0.start) }?.fields ?? []
    }

    private var marker: [UInt8]? { Self.markers.first { $0.fields == self }?.start }

    /// Returns `extra` with the marker of these fields instead of its own. The other bytes are unchanged.
    package func stored(in extra: [UInt8]?) -> [UInt8]? {
        let current = ZeroFields(in: extra)
        guard current != self else { return extra }
        // What follows the opening brace, or the marker and its comma.
        let others: ArraySlice<UInt8> = extra?.dropFirst((current.marker?.count ?? 0) + 1) ?? []
        guard others.count > 1 else { return marker.map { $0 + "}".utf8 } }
        return (marker.map { $0 + ",".utf8 } ?? Array("{".utf8)) + others
    }
}

extension Registration {
    /// The SRV priority, which can be 0. Nil selects the server's default.
    package var srvPriority: Int? {
        get { value(of: .priority, stored: priority) }
        set { priority = store(newValue, as: .priority) }
    }

    /// The SRV weight, which can be 0. Nil selects the default.
    package var srvWeight: Int? {
        get { value(of: .weight, stored: weight) }
        set { weight = store(newValue, as: .weight) }
    }

    /// Whether the priority, the weight, the TTL or the locality differs.
    func differsInRouting(from other: Registration) -> Bool {
        srvPriority != other.srvPriority || srvWeight != other.srvWeight || ttl != other.ttl
            || instance?.explicitLocality != other.instance?.explicitLocality
    }

    /// A marker counts only beside a 1, because a writer that does not know it may have changed the number.
    private func value(of field: ZeroFields, stored: Int) -> Int? {
        guard stored != 0 else { return nil }
        return stored == 1 && ZeroFields(in: instance?.extra).contains(field) ? 0 : stored
    }

    /// Updates the marker, and returns the number to store.
    private mutating func store(_ value: Int?, as field: ZeroFields) -> Int {
        let current = ZeroFields(in: instance?.extra)
        if let instance, current.contains(field) != (value == 0) {
            self.instance = instance.replacing(extra: current.symmetricDifference(field).stored(in: instance.extra))
        }
        return value == 0 ? 1 : value ?? 0
    }
}
