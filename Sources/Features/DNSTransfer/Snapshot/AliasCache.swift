import DNSServer
import DNSWire
import RegistryStore

/// The addresses of alias targets during one update of a zone snapshot.
///
/// A query follows every path through the aliases, and their number can grow exponentially. A snapshot instead resolves
/// a target once for each position in a chain. The result must not depend on the path, so loops end at
/// `Resolver.maxChainLength`, which reaches the same addresses.
final class AliasCache {
    private struct Key: Hashable {
        let target: [UInt8]
        let types: Set<RRType>
        let chainLength: Int
        let tenant: Int?
    }

    /// A full cache is emptied. Each target counts as four records besides its own.
    static let maxRecords = 65_536

    /// Returns the work that an update of `nameCount` names may spend on targets, in names visited and records copied.
    static func maxSteps(nameCount: Int) -> Int { 1_000_000 + 64 * nameCount }

    /// What the addresses of each resolved target depend on besides its own subtree.
    private(set) var dependencies: [[UInt8]: NameDependencies.Inputs] = [:]
    /// The number of aliases that were not followed because no steps were left.
    private(set) var skippedCount = 0
    private let maxRRsetSize: Int
    private let ttl: TransferTTL
    private var remainingSteps: Int
    private var results: [Key: Sections] = [:]
    private var recordCount = 0
    /// The target that is being resolved.
    private var current: [UInt8]?

    init(maxSteps: Int, maxRRsetSize: Int, ttl: TransferTTL) {
        remainingSteps = maxSteps
        self.maxRRsetSize = maxRRsetSize
        self.ttl = ttl
    }

    /// See `Resolver.follow`.
    func follow(
        _ target: [UInt8], types: Set<RRType>, chain: [[UInt8]], using resolver: Resolver, _ lookup: inout Lookup
    ) -> Sections {
        let name = TreeName.folded(target)
        let chainLength = lookup.outerChain.count + chain.count
        guard chainLength <= Resolver.maxChainLength, name != chain.last else { return .init(end: .loopOrTooLong) }
        if let current { NameDependencies.Inputs.merge(.names([name]), into: &dependencies[current]) }
        let key = Key(target: name, types: types, chainLength: chainLength, tenant: lookup.tenant)
        if let known = results[key] {
            if current != nil { remainingSteps -= 1 + known.answers.count }
            return known
        }
        guard remainingSteps > 0 else {
            skippedCount += 1
            return .init(end: .loopOrTooLong)
        }
        let outer = (current, lookup.steps)
        (current, lookup.steps) = (name, 0)
        var found = resolver.sections(ofTarget: target, types: types, chain: chain, &lookup)
        if resolver.domains.mayShow(name, lookup.tenant), !isSelfContained(name, resolver, &lookup) {
            dependencies[name] = .everything
        }
        remainingSteps -= lookup.steps + found.answers.count
        (current, lookup.steps) = outer
        found.answers = shortened(found.answers.map(ttl.fixed), types: types)
        if recordCount > Self.maxRecords { (results, recordCount) = ([:], 0) }
        results[key] = found
        recordCount += 4 + found.answers.count
        return found
    }

    /// Drops the addresses that affect neither the records nor the TTL of an RRset (`RecordSource.add`).
    private func shortened(_ records: [PlainRecord], types: Set<RRType>) -> [PlainRecord] {
        guard records.count > 2 else { return records }
        let addresses = records.filter { types.contains($0.type) }
        var known: Set<PlainRecord.Data> = []
        var needed = addresses.filter { known.insert($0.data).inserted }
        if needed.count > maxRRsetSize {
            let sorted = needed.map { ($0.data.uncompressed, $0) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }
            needed = sorted.prefix(maxRRsetSize).map(\.1)
        }
        let shortest = addresses.min { $0.ttl < $1.ttl }
        return records.filter { !types.contains($0.type) } + needed + (shortest.map { [$0] } ?? [])
    }

    /// False if a host's addresses may come from a synthesized name, from a wildcard, or from another subtree with
    /// the same spelling.
    private func isSelfContained(_ name: [UInt8], _ resolver: Resolver, _ lookup: inout Lookup) -> Bool {
        guard let zone = resolver.servedZone(of: name) else { return true }
        if let node = resolver.node(of: name), resolver.view.readTree({ $0.scope(of: node)?.dependsOnOthers == true }) {
            return false
        }
        return WildcardPattern(name, in: zone) == nil && !resolver.isSynthesized(name, &lookup)
            && (zone.authority.serial == nil && !resolver.view.hasDynamicWildcards
                || resolver.exactLocation(of: name) != nil)
    }
}
