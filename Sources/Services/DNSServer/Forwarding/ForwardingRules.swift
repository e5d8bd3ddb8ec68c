import DNSWire

/// Which names are forwarded, and for which clients.
struct ForwardingRules: Sendable {
    /// The apexes of the forward zones, lowercased and in wire format.
    var zones: Set<[UInt8]> = []
    /// Whether there are no default upstreams, so that only the names in `zones` are forwarded.
    var isLimitedToZones = false
    /// The client networks that are allowed recursion. Nil allows every client.
    var clients: [IPNetwork]?

    /// Returns the apex of the closest forward zone that contains a lowercased name.
    func zone(containing name: [UInt8]) -> [UInt8]? {
        guard !zones.isEmpty else { return nil }
        return sequence(first: name, next: TreeName.parent(of:)).first(where: zones.contains)
    }

    func allows(_ client: IPAddress) -> Bool { clients?.contains { $0.contains(client) } ?? true }
}
