import DNSWire

/// The response cache of all provided domains and of remote instances. Readers use it lock-free, and a change
/// invalidates only its own scope.
///
/// NXDOMAIN is cached at the highest missing ancestor, so one entry such as `com.svc.cluster.local` covers every name
/// that a search path produces below it. When the cache is full, random names are evicted.
final class ProvidedResponses: Sendable {
    /// Where a response is cached, and what it depends on.
    struct Key {
        let owner: ScopeChanges
        var name: [UInt8]
        let scope: ChangeScope
        /// The owner's change count before the data was read.
        let changes: UInt64
        /// The zone whose stamp the response carries.
        let zone: Int
        /// Whether the response denies `name` and all names below it.
        var isMissing = false
    }

    /// The cache's contents, protected by the view's lock.
    struct Usage {
        /// Each node's number is the index of its owner times `ChangeScope.count`, plus its scope.
        fileprivate var names: [NameNode] = []
        fileprivate(set) var usedBytes = 0
        fileprivate(set) var evictions = 0
    }

    /// The type under which NXDOMAIN is cached. Type 0 is reserved, and responses to it are never cached.
    static var missingType: RRType { RRType(rawValue: 0) }
    /// This cache may use `1 / share` of the memory for all responses.
    private static let share = 3

    private let owners: [ScopeChanges]
    /// The names that have cached responses. It uses the same hashes as the view's table.
    let table: NameTable

    /// - Parameter seed: The seed of the view's table.
    init(_ owners: [ScopeChanges], seed: UInt64, answers: AnswerMemory) {
        self.owners = owners
        table = NameTable(seed: seed, answers: answers)
    }

    deinit { table.freeNames() }

    /// Returns the number of the latest change that affects the responses at a node of `table`.
    @inline(__always)
    func lastChange(at node: NameNode) -> UInt64 {
        owners[Int(node.number) / ChangeScope.count].lastChange(inScope: node.number)
    }

    /// Publishes a response, or returns false if there is no room. Call this under the view's lock.
    func publish(_ answer: AnswerBlock, as key: Key, _ state: inout ViewState) -> Bool {
        let limit = table.answers.limit / Self.share
        let needed = answer.allocatedBytes + NameNode.size(key.name.count)
        guard needed <= limit, let index = owners.firstIndex(where: { $0 === key.owner }) else { return false }
        while state.providedUse.usedBytes + needed > limit, evictOne(&state) {}
        guard state.tree.makeRoom(for: answer, state.zones) else { return false }
        let epochs = state.tree.epochs
        if let node = table.find(key.name) {
            // An address may have moved to another domain, whose changes this node does not follow.
            guard Int(node.number) / ChangeScope.count == index else { return false }
            state.providedUse.usedBytes -= node.responseBytes
            node.publish(answer, &state.tree.retired, epochs)
            state.providedUse.usedBytes += node.responseBytes
        } else {
            let number = UInt32(index * ChangeScope.count) + key.scope.number
            let node = NameNode.make(name: key.name, hash: table.hash(key.name), number: number)
            node.publish(answer, &state.tree.retired, epochs)
            table.insert(node, node.hash, &state.tree.retired, epochs)
            state.providedUse.names.append(node)
            state.providedUse.usedBytes += needed
        }
        return true
    }

    /// Removes a random name. Returns false if the cache is empty.
    private func evictOne(_ state: inout ViewState) -> Bool {
        let count = state.providedUse.names.count
        guard count > 0 else { return false }
        state.providedUse.names.swapAt(.random(in: 0..<count), count - 1)
        let node = state.providedUse.names.removeLast()
        let epochs = state.tree.epochs
        state.providedUse.usedBytes -= node.responseBytes + NameNode.size(node.nameLength)
        state.providedUse.evictions += 1
        node.dropAnswers(&state.tree.retired, epochs)
        table.retire(node, &state.tree.retired, epochs)
        return true
    }
}

extension DNSView {
    /// Caches the outcome of a lookup in a provided domain. Returns the reply if it is a cached response, and nil if
    /// the caller must build the reply.
    func cacheProvided(_ resolution: ComposedResult, _ lookup: Lookup, _ base: Base) -> Reply? {
        // An alias chain depends on names in other scopes.
        guard let key = lookup.providedKey, !lookup.dependsOnOthers, lookup.inputs.externals.isEmpty else { return nil }
        var answer: ComposedAnswer
        switch resolution {
        case .nxdomain where key.isMissing: answer = .noData(ProvidedResponses.missingType)
        case .answer(let composed, _) where !key.isMissing && Self.isCacheable(lookup.type):
            answer = composed
            answer.variant = lookup.inputs.variant
            if answer.isNoData, lookup.maxNegativeTTL != .max { answer.uniformTTLCap = lookup.maxNegativeTTL }
        default: return nil
        }
        answer.zone = (UInt32(truncatingIfNeeded: key.zone), base.zones.stamp(key.zone))
        answer.viewStamp = key.changes
        let block = AnswerBlock.make(answer)
        guard publish(block, as: key) else {
            // SAFETY: the block was not published, so nothing else refers to it.
            unsafe block.free()
            return nil
        }
        return key.isMissing ? .nxdomain(zone: key.zone) : .published(block)
    }

    /// The memory that the provided domains' cached responses use, and the number of names that were evicted.
    package var providedCacheUsage: (bytes: Int, evictions: Int) {
        read { ($0.providedUse.usedBytes, $0.providedUse.evictions) }
    }
}
