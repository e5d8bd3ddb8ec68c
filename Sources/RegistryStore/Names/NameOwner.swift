import Synchronization

/// A service that has a DNS name here: through its instances, a copy of a peer site, or its site failover policy.
package struct NameOwner: Sendable {
    /// How a service is known, in the order in which DNS prefers its instances.
    package enum Source: CaseIterable, Sendable {
        case localInstances
        case siteCopy
        case failoverPolicy
    }

    /// How well a service's name fits a DNS label. Of several services with one label, the lowest match has it.
    package enum Match: Comparable, Sendable {
        /// The label is the name, in any letter case.
        case name
        /// The label is the name's DNS label: `web-api` for `web.api`.
        case label
        /// Any other form, such as the host name `web-api` for `web_api`.
        case other

        /// - Parameter label: In lowercase.
        package init(of service: String, to label: some Sequence<UInt8>) {
            if service.lowercased().utf8.elementsEqual(label) {
                self = .name
            } else {
                self = KeyLayout.dnsLabel(service).elementsEqual(label) ? .label : .other
            }
        }
    }

    /// As it was registered, or in lowercase if `instances` is nil.
    package let service: String
    /// For a copy, whether its site has stated that an uppercase name was registered that way, and not converted by an
    /// API such as Eureka's.
    package let hasExactCase: Bool
    /// Reads the instances of that source. Nil if they are unknown, so that the name may have any letter case.
    package let instances: (@Sendable () -> [Entry])?

    package init(service: String, hasExactCase: Bool = false, instances: (@Sendable () -> [Entry])?) {
        self.service = service
        self.hasExactCase = hasExactCase
        self.instances = instances
    }
}

/// What the DNS view knows about the services of the default namespace that have no local instance.
package protocol RemoteNames: Sendable {
    /// Returns the owners of a lowercased label, for a source other than the local instances.
    func owners(ofLabel label: String, from source: NameOwner.Source) -> [NameOwner]
    /// Whether a service with exactly this name has, or recently had, local instances.
    func isReserved(forService service: String) -> Bool
}

extension Registry {
    /// `names` is called without the registry's lock.
    package func findRemoteNames(in names: any RemoteNames) { remoteNames.withLock { $0 = names } }

    /// See `RemoteNames.isReserved(forService:)`. Always false outside the default namespace.
    package func isNameReserved(forService service: String, in tenant: Namespace) -> Bool {
        tenant == .default && remoteNames.withLock { $0 }?.isReserved(forService: service) == true
    }

    /// Returns the services of one source that have the DNS label of `name`. `_SERVICE` also stands for that service,
    /// as in its RFC 2782 name. The cost depends on the matching services, not on the namespace.
    package func owners(ofName name: String, in tenant: Namespace, from source: NameOwner.Source) -> [NameOwner] {
        let label: [UInt8] = KeyLayout.dnsLabel(name)
        let labels: [[UInt8]] = label.first == UInt8(ascii: "_") ? [label, Array(label.dropFirst())] : [label]
        guard source != .localInstances else {
            return labels.flatMap { serviceNames(namespace: tenant, withLabel: $0) }.map { service in
                NameOwner(service: service) { self.instances(namespace: tenant, service: service) }
            }
        }
        guard tenant == .default, let remote = remoteNames.withLock({ $0 }) else { return [] }
        // A service is also found by its own name, even if another one has won its label.
        let names: Set<String> = Set(labels.map { String(decoding: $0, as: UTF8.self) } + [name.lowercased()])
        return names.sorted().flatMap { remote.owners(ofLabel: $0, from: source) }
    }
}
