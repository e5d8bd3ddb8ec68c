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

    /// Finds the owners of a lowercased label in the default namespace, for a source other than the local instances.
    package typealias Finder = @Sendable (_ label: String, Source) -> [NameOwner]

    /// As it was registered, or in lowercase if `instances` is nil.
    package let service: String
    /// Reads the instances of that source. Nil if they are unknown, so that the name may have any letter case.
    package let instances: (@Sendable () -> [Entry])?

    package init(service: String, instances: (@Sendable () -> [Entry])?) {
        self.service = service
        self.instances = instances
    }
}

extension Registry {
    /// Lets the DNS view report the services that it resolves without local instances. `find` runs without a lock.
    package func findRemoteOwners(with find: @escaping NameOwner.Finder) { remoteOwners.withLock { $0 = find } }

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
        guard tenant == .default, let find = remoteOwners.withLock({ $0 }) else { return [] }
        // A service is also found by its own name, even if another one has won its label.
        let names: Set<String> = Set(labels.map { String(decoding: $0, as: UTF8.self) } + [name.lowercased()])
        return names.sorted().flatMap { name in
            find(name, source).filter { NameOwner.Match(of: $0.service, to: name.utf8) != .other }
        }
    }
}
