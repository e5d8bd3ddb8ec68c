package import DNSWire
package import RegistryStore

/// The data behind a `ProvidedDomain`. DNS threads call it concurrently whenever a response is not cached, so it must
/// return quickly.
package protocol RecordProvider: Sendable {
    /// Looks up a name below the domain.
    ///
    /// - Parameter labels: The lowercased labels before the domain, leftmost first.
    func find(_ labels: [String], type: RRType) -> ProvidedAnswer

    /// Returns the PTR records of an address, or nil if the provider has none.
    func pointers(to address: ServiceHost) -> (targets: [OwnerName], scope: ChangeScope)?

    /// Describes what a name refers to, in one sentence for `regdns lookup`.
    func explain(_ labels: [String]) -> String

    /// Returns the name of the service that a name refers to, so that its clients can be listed.
    func service(of labels: [String]) -> String?
}

extension RecordProvider {
    package func service(of labels: [String]) -> String? { nil }
    package func pointers(to address: ServiceHost) -> (targets: [OwnerName], scope: ChangeScope)? { nil }
}

/// The result of looking up a name in a `RecordProvider`.
package struct ProvidedAnswer: Sendable {
    package enum Content: Hashable, Sendable {
        /// The name exists and has these records of the queried type, possibly none.
        case records([ProvidedRecord])
        /// The name is a CNAME, whose target the resolver follows.
        case alias(OwnerName)
        /// The name that consists of the last `labelCount` labels and the domain does not exist, and neither does any
        /// name below it.
        case missing(labelCount: Int)
        /// The provider does not have its data yet.
        case notLoaded
    }

    package let content: Content
    /// The scope that is invalidated when `content` changes. It may depend only on the name, or for `missing`, on the
    /// missing ancestor.
    package let scope: ChangeScope

    package init(_ content: Content, scope: ChangeScope) {
        self.content = content
        self.scope = scope
    }
}

/// One record of a provided name. It has the domain's TTL unless it states its own.
package enum ProvidedRecord: Hashable, Sendable {
    case address(ServiceHost)
    /// An SRV record with priority 0, and the target's addresses for the additional section.
    case service(weight: UInt16, port: UInt16, target: OwnerName, addresses: [ServiceHost])
    case text(String, ttl: UInt32)
}
