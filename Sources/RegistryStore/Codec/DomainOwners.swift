package import DNSWire

/// Maps domains to the namespaces that own them. A DNS name, or the key that corresponds to it, belongs to the closest
/// enclosing domain.
@usableFromInline
package struct DomainOwners: Sendable {
    /// The namespaces. An owner is identified by its index in this array.
    package let namespaces: [Namespace]
    /// The owner index of each domain, keyed by the domain in wire format.
    @usableFromInline let owners: [ArraySlice<UInt8>: Int]
    /// The domain and its owner, if exactly one domain is configured.
    @usableFromInline let only: (name: [UInt8], owner: Int)?
    private let numbers: [Namespace: Int]
    /// The label count of the deepest domain.
    private let maxLabelCount: Int

    /// - Parameter tenants: The domains of each namespace. No namespace or domain may appear twice.
    package init(_ tenants: [(namespace: Namespace, domains: [OwnerName])]) {
        namespaces = tenants.map(\.namespace)
        var owners: [ArraySlice<UInt8>: Int] = [:]
        var numbers: [Namespace: Int] = [:]
        for (number, tenant) in tenants.enumerated() {
            numbers[tenant.namespace] = number
            for domain in tenant.domains where owners[domain.wire[...]] == nil { owners[domain.wire[...]] = number }
        }
        self.owners = owners
        self.numbers = numbers
        only = owners.count == 1 ? owners.first.map { (Array($0.key), $0.value) } : nil
        maxLabelCount = tenants.flatMap(\.domains).map(\.labelCount).max() ?? 0
    }

    var isOneDomain: Bool { only != nil }

    /// Returns the owner index of `namespace`, or nil if it has no domain.
    package func number(of namespace: Namespace) -> Int? {
        // Fast path: this runs for every registration, and most deployments have one namespace.
        namespaces.count == 1 ? (namespaces[0] == namespace ? 0 : nil) : numbers[namespace]
    }

    /// Finds the closest enclosing domain of a wire-format name. Returns the domain's offset within `name` and its
    /// owner.
    @inlinable
    package func closest(_ name: [UInt8]) -> (start: Int, owner: Int)? {
        var start = 0
        if let only {
            while name.count - start > only.name.count { start += 1 + Int(name[start]) }
            return start <= name.count && name[start...].elementsEqual(only.name) ? (start, only.owner) : nil
        }
        while start < name.count {
            if let owner = owners[name[start...]] { return (start, owner) }
            start += 1 + Int(name[start])
        }
        return nil
    }

    /// Finds the closest enclosing domain of a key, whose path lists labels root first and is not case-folded. Returns
    /// the offset in `key` just after the domain, and the owner. The rest of the key may exceed DNS name limits.
    ///
    /// - Parameter pathStart: The offset in `key` at which the path starts, just after a slash.
    func closest(ofKey key: [UInt8], from pathStart: Int) -> (end: Int, owner: Int)? {
        var labels: [ArraySlice<UInt8>] = []
        var start = pathStart
        while labels.count < maxLabelCount, start < key.count {
            let end = key[start...].firstIndex(of: UInt8(ascii: "/")) ?? key.count
            guard (1...63).contains(end - start) else { break }
            labels.append(key[start..<end])
            start = end + 1
        }
        var name: [UInt8] = []
        for label in labels.reversed() {
            name.append(UInt8(truncatingIfNeeded: label.count))
            name += label
        }
        name.append(0)
        // Each label takes one extra byte in both forms (a length in a name, a slash in a path), so lengths carry over.
        return closest(name).map { (pathStart + name.count - $0.start - 1, $0.owner) }
    }
}
