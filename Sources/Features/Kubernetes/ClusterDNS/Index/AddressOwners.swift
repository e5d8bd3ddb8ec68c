import DNSWire

/// Maps addresses to the services that use them. A service is listed once for each use.
///
/// Most addresses have one owner, which is stored without an array.
struct AddressOwners: Sendable {
    private var first: [IPAddress: ObjectName] = [:]
    private var others: [IPAddress: [ObjectName]] = [:]

    var isEmpty: Bool { first.isEmpty }

    /// Returns the distinct services that use an address, sorted.
    subscript(address: IPAddress) -> [ObjectName] {
        guard let owner = first[address] else { return [] }
        return others[address].map { Set($0 + [owner]).sorted() } ?? [owner]
    }

    mutating func add(_ service: ObjectName, to address: IPAddress) {
        if let previous = first.updateValue(service, forKey: address) { others[address, default: []].append(previous) }
    }

    mutating func remove(_ service: ObjectName, from address: IPAddress) {
        var rest = others.removeValue(forKey: address) ?? []
        if let index = rest.lastIndex(of: service) {
            rest.remove(at: index)
        } else if first[address] == service {
            first[address] = rest.popLast()
        }
        if !rest.isEmpty { others[address] = rest }
    }
}
