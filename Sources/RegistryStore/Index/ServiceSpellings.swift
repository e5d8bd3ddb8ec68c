/// Finds service names by their lowercase form and by their DNS label. It holds only those that differ from that form.
/// Most registries have none and pay only two checks per added or removed service.
struct ServiceSpellings {
    /// The names are stored as bytes, because a set of `String` would merge canonically equivalent names.
    private var byLowerCase: [String: Set<[UInt8]>] = [:]
    /// The names whose DNS label is not their lowercase form, such as `web.api`.
    private var byLabel: [[UInt8]: Set<[UInt8]>] = [:]

    /// Records that a service has gained its first instance.
    mutating func insert(_ service: String) {
        if let label = Self.otherLabel(of: service) { byLabel[label, default: []].insert(Array(service.utf8)) }
        guard let lower = Self.otherLowerCase(of: service) else { return }
        byLowerCase[lower, default: []].insert(Array(service.utf8))
    }

    /// Records that a service has lost its last instance.
    mutating func remove(_ service: String) {
        if let label = Self.otherLabel(of: service) {
            byLabel[label]?.remove(Array(service.utf8))
            if byLabel[label]?.isEmpty == true { byLabel[label] = nil }
        }
        guard let lower = Self.otherLowerCase(of: service) else { return }
        byLowerCase[lower]?.remove(Array(service.utf8))
        if byLowerCase[lower]?.isEmpty == true { byLowerCase[lower] = nil }
    }

    /// Returns all known spellings of a service name, ignoring case, in byte order. The lowercase spelling is always
    /// included, even if it has no instances.
    func all(of service: String) -> [String] {
        let lower = service.lowercased()
        let others = (byLowerCase[lower] ?? []).map { String(decoding: $0, as: UTF8.self) }
        return ([lower] + others).sorted { ByteOrder.compare($0, $1) < 0 }
    }

    /// Returns the known names that have a DNS label, and the label itself, in byte order.
    func all(withLabel label: [UInt8]) -> [String] {
        let mapped = (byLabel[label] ?? []).map { String(decoding: $0, as: UTF8.self) }
        return (all(of: String(decoding: label, as: UTF8.self)) + mapped).sorted { ByteOrder.compare($0, $1) < 0 }
    }

    /// Returns the DNS label of a name, or nil if it is the name's lowercase form.
    private static func otherLabel(of service: String) -> [UInt8]? {
        guard !KeyLayout.isLabel(service.utf8Span.span) else { return nil }
        let label = KeyLayout.dnsLabel(service)
        return label.elementsEqual(service.lowercased().utf8) ? nil : label
    }

    /// The number of names that are not all lowercase.
    var count: Int { byLowerCase.values.reduce(0) { $0 + $1.count } }

    /// Returns the lowercase form of a name, or nil if the name is already lowercase.
    private static func otherLowerCase(of service: String) -> String? {
        guard service.utf8.contains(where: { $0 >= 0x80 || (0x41...0x5a).contains($0) }) else { return nil }
        let lower = service.lowercased()
        return ByteOrder.same(lower, service) ? nil : lower
    }
}
