import DNSServer
import DNSWire

/// The Services, EndpointSlices and namespaces of a cluster, indexed by name and address. It does no I/O.
///
/// Each change adds the scopes of the responses that it affects to `changedScopes`. A change that leaves the stored
/// parts of an object as they were adds none.
struct ClusterIndex: Sendable {
    /// A Service and its EndpointSlices, which may arrive in any order.
    private struct Entry: Sendable {
        var service: ClusterService?
        var slices: [EndpointSlice] = []
    }

    private var entries: [ObjectName: Entry] = [:]
    /// The name of each slice's Service.
    private var sliceOwners: [ObjectName: String] = [:]
    private var addressOwners = AddressOwners()
    /// The number of Services in each namespace that has any.
    private var serviceCounts: [String: Int] = [:]
    /// The cluster's namespaces, or nil if they may not be listed.
    private var namespaces: Set<String>?
    private var changedScopes: Set<ChangeScope> = []

    /// The number of addresses in all slices, whether ready or not.
    private(set) var endpointCount = 0
    var serviceCount: Int { serviceCounts.values.reduce(0, +) }

    /// Whether nothing is left of any Service or slice.
    var isEmpty: Bool { entries.isEmpty && sliceOwners.isEmpty && addressOwners.isEmpty && serviceCounts.isEmpty }

    /// The scope of all names that depend on whether a namespace exists.
    static let namespaceScope = ChangeScope("namespaces")

    // MARK: Reading

    /// Returns the records of a Service, or nil if there is no such Service.
    func records(of name: ObjectName) -> ServiceRecords? {
        guard let entry = entries[name], let service = entry.service else { return nil }
        return ServiceRecords(service: service, slices: entry.slices)
    }

    /// Returns the Services that have an address as their cluster IP or in one of their slices.
    func services(with address: IPAddress) -> [ServiceRecords] { addressOwners[address].compactMap(records(of:)) }

    /// Whether a namespace is known to exist.
    func hasNamespace(_ name: String) -> Bool { namespaces?.contains(name) == true || serviceCounts[name] != nil }

    /// Whether a namespace exists, or may exist because namespaces cannot be listed.
    func mayHaveNamespace(_ name: String) -> Bool { namespaces == nil || hasNamespace(name) }

    var serviceNames: [ObjectName] { entries.values.compactMap(\.service?.name) }
    var sliceNames: [ObjectName] { Array(sliceOwners.keys) }

    // MARK: Writing

    /// Returns the scopes that have changed since the last call.
    mutating func takeChangedScopes() -> Set<ChangeScope> {
        defer { changedScopes = [] }
        return changedScopes
    }

    /// Adds or replaces a Service, or removes it if `service` is nil.
    mutating func setService(_ service: ClusterService?, named name: ObjectName) {
        var entry = entries[name] ?? Entry()
        let previous = entry.service
        guard previous != service else { return }
        entry.service = service
        store(entry, as: name)
        replaceAddresses(previous?.clusterIPs ?? [], by: service?.clusterIPs ?? [], of: name)
        // The Service decides which of its endpoints have PTR records.
        for slice in entry.slices { changedScopes.formUnion(slice.endpoints.lazy.map { ChangeScope($0.address) }) }
        let existed = hasNamespace(name.namespace)
        let count = serviceCounts[name.namespace, default: 0] + (service == nil ? 0 : 1) - (previous == nil ? 0 : 1)
        serviceCounts[name.namespace] = count > 0 ? count : nil
        if existed != hasNamespace(name.namespace) { changedScopes.insert(Self.namespaceScope) }
    }

    /// Adds or replaces a slice, or removes it if `slice` is nil.
    mutating func setSlice(_ slice: EndpointSlice?, named name: ObjectName) {
        let slice = slice?.serviceName.isEmpty == false ? slice : nil
        // Changing its label moves a slice to another Service.
        if let owner = sliceOwners[name], owner != slice?.serviceName {
            replaceSlice(named: name, by: nil, of: ObjectName(namespace: name.namespace, name: owner))
        }
        sliceOwners[name] = slice?.serviceName
        if let slice { replaceSlice(named: name, by: slice, of: slice.service) }
    }

    /// Replaces all namespaces. Nil means that they are unknown.
    mutating func setNamespaces(_ names: Set<String>?) {
        if names != namespaces { changedScopes.insert(Self.namespaceScope) }
        namespaces = names
    }

    mutating func setNamespace(_ name: String, exists: Bool) {
        let isChanged = exists ? namespaces?.insert(name).inserted == true : namespaces?.remove(name) != nil
        if isChanged { changedScopes.insert(Self.namespaceScope) }
    }

    private mutating func replaceSlice(named name: ObjectName, by slice: EndpointSlice?, of service: ObjectName) {
        var entry = entries[service] ?? Entry()
        let previous = entry.slices.first { $0.name == name }
        guard previous != slice else { return }
        entry.slices.removeAll { $0.name == name }
        if let slice { entry.slices.append(slice) }
        store(entry, as: service)
        let (before, after) = (previous?.endpoints.map(\.address) ?? [], slice?.endpoints.map(\.address) ?? [])
        replaceAddresses(before, by: after, of: service)
        endpointCount += after.count - before.count
    }

    private mutating func store(_ entry: Entry, as name: ObjectName) {
        entries[name] = entry.service == nil && entry.slices.isEmpty ? nil : entry
        changedScopes.insert(ChangeScope(name))
    }

    private mutating func replaceAddresses(_ old: [IPAddress], by new: [IPAddress], of service: ObjectName) {
        for address in old { addressOwners.remove(service, from: address) }
        for address in new { addressOwners.add(service, to: address) }
        changedScopes.formUnion((old + new).lazy.map { ChangeScope($0) })
    }
}
