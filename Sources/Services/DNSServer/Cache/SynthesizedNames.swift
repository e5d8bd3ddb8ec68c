import DNSWire

/// The cached responses of the names that are in neither the tree nor a zone file: Consul and RFC 2782 names, inner
/// wildcards, provided domains and remote instances. Readers use it lock-free.
///
/// Clients can invent any number of such names, so the table has its own limit, at which random names are evicted.
final class SynthesizedNames: Sendable {
    /// Whose name it is. The raw value is the number of its node.
    enum Kind: UInt32 {
        case registry
        case provided
    }

    /// The table's contents, protected by the view's lock.
    struct Usage {
        fileprivate var names: [NameNode] = []
        fileprivate(set) var usedBytes: Int = 0
        /// The part of the provided domains.
        fileprivate(set) var provided: (bytes: Int, evictions: Int) = (0, 0)

        fileprivate mutating func count(_ node: NameNode, sign: Int) {
            let bytes: Int = sign * (node.responseBytes + NameNode.size(node.nameLength))
            usedBytes += bytes
            if node.number == Kind.provided.rawValue { provided.bytes += bytes }
        }
    }

    /// The type under which NXDOMAIN is cached for a name and all below it. Type 0 is reserved, and responses to it are
    /// never cached.
    static var missingType: RRType { RRType(rawValue: 0) }
    /// This table may use `1 / share` of the memory for all responses.
    private static let share: Int = 2

    /// The names that have cached responses. It uses the same hashes as the view's table.
    let table: NameTable

    /// - Parameter seed: The seed of the view's table.
    init(seed: UInt64, answers: AnswerMemory) { table = NameTable(seed: seed, answers: answers) }

    deinit { table.freeNames() }

    /// Publishes a response, or returns false if there is no room. Call this under the view's lock.
    func publish(_ answer: AnswerBlock, at name: [UInt8], of kind: Kind, _ state: inout ViewState) -> Bool {
        let limit: Int = table.answers.limit / Self.share
        let needed: Int = answer.allocatedBytes + NameNode.size(name.count)
        guard needed <= limit else { return false }
        while state.synthesizedUse.usedBytes + needed > limit { evictOne(&state) }
        guard state.tree.makeRoom(for: answer, state.zones) else { return false }
        let known: NameNode? = table.find(name)
        if let known { state.synthesizedUse.count(known, sign: -1) }
        let epochs: Epochs = state.tree.epochs
        let node: NameNode = table.publish(answer, at: name, number: kind.rawValue, &state.tree.retired, epochs)
        state.synthesizedUse.count(node, sign: 1)
        if known == nil { state.synthesizedUse.names.append(node) }
        return true
    }

    private func evictOne(_ state: inout ViewState) {
        let count: Int = state.synthesizedUse.names.count
        state.synthesizedUse.names.swapAt(.random(in: 0..<count), count - 1)
        let node: NameNode = state.synthesizedUse.names.removeLast()
        let epochs: Epochs = state.tree.epochs
        state.synthesizedUse.count(node, sign: -1)
        if node.number == Kind.provided.rawValue { state.synthesizedUse.provided.evictions += 1 }
        table.answers.record(dropped: node.dropAnswers(&state.tree.retired, epochs))
        table.retire(node, &state.tree.retired, epochs)
    }
}

extension DNSView {
    /// The memory that the provided domains' cached responses use, and the number of their names that were evicted.
    package var providedCacheUsage: (bytes: Int, evictions: Int) { read { $0.synthesizedUse.provided } }
}

/// Operations for tables whose names exist only to hold responses.
extension NameTable {
    /// Publishes a response at a name, adding the name if necessary.
    @discardableResult
    func publish(
        _ answer: AnswerBlock, at name: [UInt8], number: UInt32 = 0, _ retired: inout RetiredBlocks, _ epochs: Epochs
    ) -> NameNode {
        if let node = find(name) {
            node.publish(answer, &retired, epochs)
            return node
        }
        let node = NameNode.make(name: name, hash: hash(name), number: number)
        node.publish(answer, &retired, epochs)
        insert(node, node.hash, &retired, epochs)
        return node
    }

    /// Removes a name that has no responses left.
    func retire(_ node: NameNode, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        remove(node)
        retired.retire(node.address, epochs)
    }

    /// Frees all names and their responses. There must be no readers left.
    func freeNames() {
        forEach { node in
            node.freeAnswers(answers)
            // SAFETY: the table owns its nodes, and it has no readers left.
            unsafe node.block.free()
        }
    }
}
