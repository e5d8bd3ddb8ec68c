import DNSServer
import DNSWire

/// Selects the signed NSEC or NSEC3 records of a pre-signed zone that prove a response (RFC 4035 §3.1.3, RFC 5155
/// §7.2). All names are lowercased and in the zone. The results may contain duplicates.
struct PresignedProofs {
    private let zone: ServedZone
    private let chain: DenialChain
    private let table: NameTable

    /// Returns nil if the zone is not pre-signed.
    init?(_ zone: ServedZone, _ table: NameTable) {
        guard let presigned = zone.presigned else { return nil }
        self.zone = zone
        self.table = table
        chain = presigned.chain
    }

    /// The cost of one proof in the steps of `Lookup.stepBudget`.
    var steps: Int { chain.hashParameters?.iterations ?? 0 }

    /// Proves NXDOMAIN or NODATA for `name`.
    func denial(of name: [UInt8]) -> [PlainRecord] {
        guard let encloser = zone.closestEncloser(name, table)?.node.name else { return [] }
        guard chain.type == .nsec3 else {
            // The record that covers an empty non-terminal also proves that it has no types.
            return record(for: name) + (encloser == name ? [] : record(for: TreeName.wildcardLabel + encloser))
        }
        // With opt-out, an unsigned delegation and the empty non-terminals above it have no NSEC3 record.
        var provable = encloser
        var link = chain.find(provable)
        while link?.isMatch == false, provable != zone.authority.apex, let parent = TreeName.parent(of: provable) {
            provable = parent
            link = chain.find(provable)
        }
        var proof = records(at: link?.owner)
        if provable != name { proof += record(for: Self.nextCloser(name, encloser: provable)) }
        // This record covers the wildcard in an NXDOMAIN response, and matches it in a NODATA response.
        if encloser != name { proof += record(for: TreeName.wildcardLabel + provable) }
        return proof
    }

    /// Proves that `name`, which was answered from `wildcard`, has no closer match.
    func expansion(of wildcard: ZoneNode, to name: [UInt8]) -> [PlainRecord] {
        guard chain.type == .nsec3, let encloser = TreeName.parent(of: wildcard.node.name) else {
            return record(for: name)
        }
        return record(for: Self.nextCloser(name, encloser: encloser))
    }

    /// Returns the DS records of a delegation, or proves that it has none (RFC 4035 §3.1.4).
    func delegation(_ cut: ZoneNode) -> [PlainRecord] {
        cut[.ds] == nil ? denial(of: cut.node.name) : cut.signedRecords(.ds)
    }

    /// Returns the record that matches or covers `name`, and its signatures.
    private func record(for name: [UInt8]) -> [PlainRecord] { records(at: chain.find(name)?.owner) }

    private func records(at owner: [UInt8]?) -> [PlainRecord] {
        guard let owner, let node = zone.names.find(owner, table) else { return [] }
        return ZoneNode(zone: zone, node: node).signedRecords(chain.type)
    }

    /// Returns the ancestor of `name`, or `name` itself, that has one label more than `encloser`.
    private static func nextCloser(_ name: [UInt8], encloser: [UInt8]) -> [UInt8] {
        var closer = name
        while let parent = TreeName.parent(of: closer), parent.count > encloser.count { closer = parent }
        return closer
    }
}
