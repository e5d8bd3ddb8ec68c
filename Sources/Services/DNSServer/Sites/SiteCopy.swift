import Basics
package import RegistryStore

/// The instances that another site exports. Copies of the value share the services that have not changed.
///
/// A *subdomain* is the text between a service's label and the domain in one of its names, such as a tag. It is empty
/// for `SERVICE.DOMAIN`.
package struct SiteCopy: Sendable {
    package struct Instance: Sendable {
        /// Its `storedValue` is what `ExportDetails` has written. Its revisions are the Unix milliseconds at which this
        /// node received the instance and its last change.
        package let entry: Entry
        let subdomains: [String]
        /// Whether the policy in its own site returns only the best priority.
        let hasFailover: Bool
        /// See `NameOwner.hasExactCase`.
        let hasExactCase: Bool

        package init(entry: Entry, subdomains: [String], hasFailover: Bool, hasExactCase: Bool) {
            self.entry = entry
            self.subdomains = subdomains
            self.hasFailover = hasFailover
            self.hasExactCase = hasExactCase
        }

        /// Ignores the revisions.
        package func hasSameContent(as other: Instance) -> Bool {
            entry.registration == other.entry.registration && entry.storedValue == other.entry.storedValue
                && subdomains == other.subdomains && hasFailover == other.hasFailover
                && entry.isPreserved == other.entry.isPreserved && hasExactCase == other.hasExactCase
        }

        func isIn(_ subset: ServiceSubset) -> Bool {
            subdomains.contains(subset.subdomain) && subset.hasProtocol(of: entry)
        }

        /// The subsets that it is in.
        fileprivate var subsets: [ServiceSubset] {
            let protocols: Set<EndpointProtocol?> = [nil, EndpointProtocol(of: entry.instance)]
            return subdomains.flatMap { name in protocols.map { ServiceSubset(subdomain: name, endpointProtocol: $0) } }
        }

        /// Includes the table slots that it may need.
        var bytes: Int { subdomains.reduce(entry.cost + 160) { $0 + 96 + $1.utf8.count } }
    }

    struct Service: Sendable {
        /// By the first label of their SRV targets.
        fileprivate(set) var instances: [String: Instance] = [:]
        /// There are no zeros.
        fileprivate var resolvingCounts: [ServiceSubset: Int] = [:]
        /// How many of those are preserved.
        fileprivate var preservedCounts: [ServiceSubset: Int] = [:]
        /// Whether it did not fit in memory, so that its instances are unknown.
        fileprivate(set) var isOmitted: Bool = false

        func resolves(_ subset: ServiceSubset) -> Bool { resolvingCounts[subset] != nil }

        /// Returns the best condition of the instances in a subset.
        func condition(of subset: ServiceSubset) -> InstanceCondition {
            guard let count = resolvingCounts[subset] else { return .absent }
            return count == preservedCounts[subset] ? .preserved : .healthy
        }
    }

    private static let serviceBytes: Int = 384
    private static let omittedServiceBytes: Int = 128

    private(set) var services = ServiceTable<Service>()
    /// The numbers of healthy instances of all services at and below each subdomain.
    private(set) var subdomainCounts: [String: Int] = [:]
    package private(set) var instanceCount: Int = 0
    /// The lowercased services that did not fit, in the order in which they were omitted.
    package private(set) var omittedServices: [String] = []
    private var contentBytes: Int = 0

    package init() {}

    /// The estimated memory use.
    package var bytes: Int { contentBytes + (services.values.count - omittedServices.count) * Self.serviceBytes }

    /// The lowercased names of the services that have instances, and the memory use of those. O(instances).
    package var serviceSizes: [(service: String, bytes: Int)] {
        services.values.compactMap { name, service in
            service.isOmitted ? nil : (name, service.instances.values.reduce(0) { $0 + $1.bytes })
        }
    }

    package var entries: [Entry] { services.values.values.flatMap { $0.instances.values.map(\.entry) } }

    package func entries(of service: String) -> [Entry] {
        services.values[service.lowercased()]?.instances.values.map(\.entry) ?? []
    }

    package func instance(id: String, of service: String) -> Instance? {
        services.values[service.lowercased()]?.instances[TreeLabel.uniqueHost(id)]
    }

    package func omits(_ service: String) -> Bool { services.values[service.lowercased()]?.isOmitted == true }

    /// Frees the instances of one of the `serviceSizes`. It must not be changed afterwards.
    package mutating func omit(_ service: String) {
        for id in entries(of: service).compactMap(\.indexedID) { remove(id: id, of: service) }
        services.update(service) { $0 = Service(isOmitted: true) }
        omittedServices.append(service)
        contentBytes += Self.omittedServiceBytes + service.utf8.count
    }

    /// Adds or replaces an instance.
    package mutating func put(_ instance: Instance) {
        guard let attributes = instance.entry.instance else { return }
        replace(id: attributes.id, of: attributes.service, by: instance)
    }

    package mutating func remove(id: String, of service: String) { replace(id: id, of: service, by: nil) }

    private mutating func replace(id: String, of name: String, by new: Instance?) {
        var changes: [(instance: Instance?, sign: Int)] = [(new, 1)]
        services.update(name.lowercased()) { stored in
            var service: Service = stored.take() ?? Service()
            changes.append((exchange(&service.instances[TreeLabel.uniqueHost(id)], with: new), -1))
            for case (let instance?, let sign) in changes where instance.entry.isAnswered {
                for subset in instance.subsets {
                    service.resolvingCounts.add(sign, to: subset)
                    if instance.entry.isPreserved { service.preservedCounts.add(sign, to: subset) }
                }
            }
            if !service.instances.isEmpty { stored = service }
        }
        for case (let instance?, let sign) in changes {
            instanceCount += sign
            contentBytes += sign * instance.bytes
            for subdomain in instance.subdomains where instance.entry.isAnswered {
                let labels: [Substring] = subdomain.split(separator: ".")
                for start in 0...labels.count { subdomainCounts.add(sign, to: labels[start...].joined(separator: ".")) }
            }
        }
    }

    /// Returns the lowercased name and the instances of the service that a query label means.
    func service(withLabel label: String) -> (name: String, content: Service)? {
        services.service(withLabel: label).flatMap { name in services.values[name].map { (name, $0) } }
    }
}

extension EntryNames {
    /// Returns the subdomains in which an instance of the default namespace has a name, in each spelling. See
    /// `SiteCopy`.
    package func subdomains(of entry: Entry) -> [String] {
        var found: Set<String> = []
        for name in possibleNames(of: entry) {
            guard let labels = domains.labels(belowDefaultDomain: name)?.dropFirst(2) else { continue }
            for spell in [TreeLabel.plain, TreeLabel.host] {
                found.insert(labels.map { String(decoding: spell($0), as: UTF8.self) }.joined(separator: "."))
            }
        }
        return found.sorted()
    }
}
