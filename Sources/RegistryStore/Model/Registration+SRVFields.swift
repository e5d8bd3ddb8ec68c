/// An SRV field that is exactly 0, as in RFC 2782.
///
/// A stored 0 selects the default, so an exact 0 is stored as 1, with a marker in the instance's `zeroFields`. Releases
/// up to 0.3.0 preserve the marker and serve 1.
package enum ZeroField: String, CaseIterable, Sendable {
    case priority, weight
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
    private func value(of field: ZeroField, stored: Int) -> Int? {
        guard stored != 0 else { return nil }
        return stored == 1 && instance?.zeroFields.contains(field) == true ? 0 : stored
    }

    /// Updates the marker, and returns the number to store.
    private mutating func store(_ value: Int?, as field: ZeroField) -> Int {
        if let current = instance?.zeroFields, current.contains(field) != (value == 0) {
            instance?.zeroFields = ZeroField.allCases.filter { $0 == field ? value == 0 : current.contains($0) }
        }
        return value == 0 ? 1 : value ?? 0
    }
}
