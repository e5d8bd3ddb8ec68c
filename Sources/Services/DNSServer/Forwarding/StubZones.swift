package import DNSWire
package import NIOCore

/// A zone whose queries are forwarded to its own servers.
package struct StubZone: Hashable, Sendable {
    /// The apex. Queries for it and all names below go to `servers`.
    package let name: OwnerName
    /// At least one address.
    package let servers: [SocketAddress]
}

/// An immutable table of stub zones. Its owner publishes a new table on every change.
package struct StubZones: Sendable {
    private let zones: [OwnerName: StubZone]
    /// The distinct label counts of the zones, longest first. A match tries only these.
    private let depths: [Int]
    /// The ancestors of the apexes, in wire format.
    private let enclosers: Set<[UInt8]>

    /// No stub zones.
    package static let none = StubZones([:])

    /// Zones without servers are omitted.
    package init(_ servers: [OwnerName: [SocketAddress]]) {
        var zones: [OwnerName: StubZone] = [:]
        for (name, addresses) in servers where !addresses.isEmpty {
            zones[name] = StubZone(name: name, servers: addresses)
        }
        self.zones = zones
        self.depths = Set(zones.keys.map(\.labelCount)).sorted(by: >)
        self.enclosers = ZoneTable.enclosers(of: zones.keys.map(\.wire))
    }

    /// Whether there are no stub zones.
    package var isEmpty: Bool { zones.isEmpty }
    /// All zones, ordered by name.
    package var all: [StubZone] { zones.values.sorted { $0.name < $1.name } }

    /// Whether a zone lies below a lowercased name in wire format.
    func hasZone(below name: [UInt8]) -> Bool { enclosers.contains(name) }

    /// Returns the closest zone that contains `name`. O(distinct label counts); does not allocate if the table is
    /// empty.
    package func match(_ name: OwnerName) -> StubZone? {
        guard !zones.isEmpty else { return nil }
        let labels = name.labelCount
        for depth in depths where depth <= labels {
            let candidate = depth == labels ? name : name.droppingFirst(labels - depth)
            if let zone = zones[candidate] { return zone }
        }
        return nil
    }
}
