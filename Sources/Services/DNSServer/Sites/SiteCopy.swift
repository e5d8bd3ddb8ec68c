package import RegistryStore

/// The instances that another site exports. Copies of the value share the services that have not changed.
///
/// A *subdomain* is the text between a service's label and the domain in one of its names, such as a tag. It is empty
/// for `SERVICE.DOMAIN`.
package struct SiteCopy: Sendable {
    struct Instance: Sendable {
        let entry: Entry
        let subdomains: [String]

        /// Includes the table slots that it may need.
        var bytes: Int { subdomains.reduce(entry.cost + 160) { $0 + 96 + $1.utf8.count } }
    }

    struct Service: Sendable {
        /// By the first label of their SRV targets.
        fileprivate(set) var instances: [String: Instance] = [:]
        /// By subdomain. There are no zeros.
        fileprivate(set) var healthyCounts: [String: Int] = [:]
    }

    private static let serviceBytes: Int = 384

    private(set) var services = ServiceTable<Service>()
    /// The numbers of healthy instances of all services at and below each subdomain.
    private(set) var subdomainCounts: [String: Int] = [:]
    package private(set) var instanceCount: Int = 0
    private var instanceBytes: Int = 0

    package init() {}

    /// The estimated memory use.
    package var bytes: Int { instanceBytes + services.values.count * Self.serviceBytes }

    /// Adds or replaces an instance.
    package mutating func put(_ registration: Registration, subdomains: [String]) {
        guard let attributes = registration.instance else { return }
        var limited: Registration = registration
        if !(1...PeerSites.maxTTL).contains(limited.ttl) { limited.ttl = PeerSites.maxTTL }
        let instance = Instance(entry: Entry(detached: limited), subdomains: subdomains)
        replace(id: attributes.id, of: attributes.service, by: instance)
    }

    package mutating func remove(id: String, of service: String) { replace(id: id, of: service, by: nil) }

    private mutating func replace(id: String, of name: String, by new: Instance?) {
        var changes: [(instance: Instance?, sign: Int)] = [(new, 1)]
        services.update(name.lowercased()) { stored in
            var service: Service = stored.take() ?? Service()
            changes.append((exchange(&service.instances[TreeLabel.uniqueHost(id)], with: new), -1))
            for case (let instance?, let sign) in changes where instance.entry.isAnswered {
                for subdomain in instance.subdomains { service.healthyCounts.add(sign, to: subdomain) }
            }
            if !service.instances.isEmpty { stored = service }
        }
        for case (let instance?, let sign) in changes {
            instanceCount += sign
            instanceBytes += sign * instance.bytes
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

extension [String: Int] {
    fileprivate mutating func add(_ amount: Int, to key: String) {
        let sum: Int = self[key, default: 0] + amount
        self[key] = sum == 0 ? nil : sum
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
