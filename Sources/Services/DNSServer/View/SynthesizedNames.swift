import DNSWire

/// The response cache for synthesized names such as `_web._tcp.skydns.local`, `web.service.consul` and
/// `*.*.skydns.local`. Readers use it lock-free. An entry is valid until the next change that is visible in the DNS.
///
/// Clients can invent any number of such names, so the cache has its own limits and is cleared when it reaches them.
final class SynthesizedNames: Sendable {
    private static let maxNames = 1_024
    /// This cache may use `1 / share` of the memory for all responses.
    private static let share = 8

    /// The names that have cached responses. It uses the same hashes as the view's table.
    let table: NameTable

    /// - Parameter seed: The seed of the view's table.
    init(seed: UInt64, answers: AnswerMemory) { table = NameTable(seed: seed, answers: answers) }

    deinit { table.freeNames() }

    /// The cache's current usage, protected by the view's lock.
    struct Usage {
        fileprivate var usedBytes = 0
        fileprivate var names = 0
    }

    /// Publishes a response, or returns false if it is too large. Call this under the view's lock.
    ///
    /// - Parameter changes: The view's change count. Responses with another count are obsolete.
    func publish(
        _ answer: AnswerBlock, at name: [UInt8], _ use: inout Usage, _ changes: UInt64, _ retired: inout RetiredBlocks,
        _ epochs: Epochs
    ) -> Bool {
        let limit = table.answers.limit / Self.share
        guard answer.allocatedBytes <= limit else { return false }
        if use.names >= Self.maxNames || use.usedBytes + answer.allocatedBytes > limit {
            retired.answers.record(dropped: table.removeNames(changes, &retired, epochs))
            use = Usage()
        }
        let before = table.find(name)?.responseBytes
        let node = table.publish(answer, at: name, &retired, epochs)
        use.names += before == nil ? 1 : 0
        use.usedBytes += node.responseBytes - (before ?? 0)
        return true
    }
}

/// Operations for tables whose names exist only to hold responses.
extension NameTable {
    /// Publishes a response at a name, adding the name if necessary.
    @discardableResult
    func publish(
        _ answer: AnswerBlock, at name: [UInt8], _ retired: inout RetiredBlocks, _ epochs: Epochs
    ) -> NameNode {
        if let node = find(name) {
            node.publish(answer, &retired, epochs)
            return node
        }
        let node = NameNode.make(name: name, hash: hash(name), number: 0)
        node.publish(answer, &retired, epochs)
        insert(node, node.hash, &retired, epochs)
        return node
    }

    /// Removes a name that has no responses left.
    func retire(_ node: NameNode, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        remove(node)
        retired.retire(node.address, epochs)
    }

    /// Removes all names and returns how many of their responses were still valid.
    func removeNames(_ changes: UInt64, _ retired: inout RetiredBlocks, _ epochs: Epochs) -> Int {
        var nodes: [NameNode] = []
        forEach { nodes.append($0) }
        return nodes.reduce(0) { count, node in
            let holding = node.answerList.count { $0.isCurrent(changes: changes, now: .min) }
            node.dropAnswers(&retired, epochs)
            retire(node, &retired, epochs)
            return count + holding
        }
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
