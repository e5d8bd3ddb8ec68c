import DNSWire

/// A domain whose names are synthesized by another product's rules instead of being looked up in the tree.
///
/// The resolver passes a scheme every name below its domain that no zone file defines. Register a scheme with
/// `ViewConfiguration.add(_:)`. `ConsulDomain` is an example.
protocol NameScheme: Sendable {
    /// The domain that the scheme serves. It belongs to the default namespace.
    var name: OwnerName { get }

    /// What the names are called in explanations, such as "Consul-style names".
    var summary: String { get }

    /// The intermediate names that exist even if nothing is registered, in wire format.
    var permanentNames: [[UInt8]] { get }

    /// The domain's SOA, unless a zone file provides one.
    var authority: ServedZone.Authority { get }

    /// Finds the records for `lookup.question`, which is below the domain.
    ///
    /// - Parameter zone: The number of the domain's zone, for negative results.
    func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult
}
