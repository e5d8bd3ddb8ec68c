/// Orders a namespace's entries by key. This is the primary index.
enum KeyOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes { SortBytes(element.key) }

    static func compare(_ probe: [UInt8], with element: Entry, skipping skipped: Int) -> Int {
        ByteOrder.compare(probe, element.key, skipping: skipped)
    }

    static func digest(of element: Entry, at offset: Int) -> UInt64 { ByteOrder.digest(element.key, at: offset) }
}

/// Orders a namespace's instances by instance ID.
enum IDOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes { SortBytes(element.indexedID ?? "") }

    static func probe(_ id: String) -> [UInt8] { Array(id.utf8) }
}

/// Orders a namespace's instances by service, then by key.
enum ServiceOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes {
        SortBytes(element.indexedService ?? "", then: element.key)
    }

    static func compare(_ probe: [UInt8], with element: Entry, skipping skipped: Int) -> Int {
        // Fast path: the prefix and digest that already matched usually cover the whole service name and its separator.
        let start = (element.indexedService ?? "").utf8.count + 1
        // The digest covers the eight bytes after the skipped prefix.
        let known = skipped + 8
        let key = element.key
        guard known >= start, probe.count >= known, start + key.count >= known else {
            return sortBytes(of: element).compare(probe: probe, skipping: skipped)
        }
        return ByteOrder.compare(
            probe.span.extracting(droppingFirst: known), key.span.extracting(droppingFirst: known - start))
    }

    /// Returns a search key that sorts before all entries of the service.
    static func start(_ service: String) -> [UInt8] { Array(service.utf8) + [0] }
    /// Returns a search key that sorts after all entries of the service.
    static func end(_ service: String) -> [UInt8] { Array(service.utf8) + [1] }
}

/// Orders a namespace's instances by host, then by key. Only the grouping matters, not the order of the hosts.
enum HostOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes { SortBytes(tag(element.host ?? .none), then: element.key) }

    /// Returns the search keys that enclose the instances of a host.
    static func bounds(of host: ServiceHost) -> (start: [UInt8], end: [UInt8]) {
        let tag = Array(tag(host).utf8)
        return (tag + [0], tag + [1])
    }

    /// A text that is too short to need an allocation. Two hosts rarely have the same.
    private static func tag(_ host: ServiceHost) -> String {
        let host = host.folded
        if case .ipv4(let address) = host { return String(address, radix: 32) }
        return String(UInt(bitPattern: host.hashValue), radix: 32)
    }
}

/// Orders entries by namespace and key. A granted lease's entries are deleted in this order.
enum LeaseKeyOrder: TreeOrder {
    static func sortBytes(of element: Entry) -> SortBytes { SortBytes(element.namespace.text, then: element.key) }
}
