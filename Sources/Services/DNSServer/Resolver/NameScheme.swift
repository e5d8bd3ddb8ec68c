package import DNSWire

/// A domain whose names are synthesized by another product's rules instead of being looked up in the tree.
///
/// The resolver passes a scheme every name below its domain that no zone file defines. A feature adds one to
/// `Server.nameSchemes`. Most features need only a `RecordProvider`, which `ProvidedDomain` turns into one.
package protocol NameScheme: Sendable {
    /// The domain that the scheme serves. It belongs to the default namespace.
    var name: OwnerName { get }

    /// What the names are called in explanations, such as "Consul-style names".
    var summary: String { get }

    /// The intermediate names that exist even if nothing is registered, in wire format.
    var permanentNames: [[UInt8]] { get }

    /// Whether its responses differ between instances that are passing and those in the warning state.
    var readsHealth: Bool { get }

    /// The domain's SOA, unless a zone file provides one.
    var authority: ServedZone.Authority { get }

    /// Finds the records for `lookup.queryName`, which is below the domain. A result that may be cached needs a call of
    /// `Lookup.depend` for each service that was read.
    ///
    /// - Parameter zone: The number of the domain's zone, for negative results.
    func find(_ lookup: inout Lookup, zone: Int, using resolver: Resolver) -> LookupResult

    /// Returns the registry name whose instances a lowercased name selects from, or nil if it selects none.
    func registryName(for name: [UInt8], in domains: Domains) -> [UInt8]?

    /// Returns the PTR records that the scheme adds to a reverse name outside all zones.
    func pointers(_ lookup: Lookup, using resolver: Resolver) -> [PlainRecord]
}

extension NameScheme {
    package var readsHealth: Bool { false }
    package func registryName(for name: [UInt8], in domains: Domains) -> [UInt8]? { nil }
    package func pointers(_ lookup: Lookup, using resolver: Resolver) -> [PlainRecord] { [] }
}
