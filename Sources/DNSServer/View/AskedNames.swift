import DNSWire

/// Answers to questions for names that nothing has and that are made when asked: `_web._tcp.skydns.local`,
/// `web.service.consul`, `*.*.skydns.local`. Readers find them as they find other answers. Each holds until anything
/// changes that the DNS can see.
///
/// There are far more such names than anybody needs, so these have a bound of their own. At the bound all go, and those
/// that are asked for come back.
final class AskedNames: Sendable {
    private static let namesMax = 1_024
    /// The part of all answers' memory that these may take: one in so many octets.
    private static let share = 8

    /// Of the names that have answers here. Its hashes are those of the view's own table.
    let table: NameTable

    /// - Parameter seed: the other table's.
    init(seed: UInt64, answers: AnswerMemory) { table = NameTable(seed: seed, answers: answers) }

    deinit { table.freeNames() }

    /// What they take; the writer's own, under the view's lock.
    struct Use {
        fileprivate var octets = 0
        fileprivate var names = 0
    }

    /// Publishes an answer, under the view's lock. False when it is too large for this place.
    ///
    /// - Parameter changes: the view's; answers of other counts are worth nothing.
    func publish(
        _ answer: AnswerBlock, at name: [UInt8], _ use: inout Use, _ changes: UInt64, _ retired: inout RetiredBlocks,
        _ epochs: Epochs
    ) -> Bool {
        let most = table.answers.most / Self.share
        guard answer.octets <= most else { return false }
        if use.names >= Self.namesMax || use.octets + answer.octets > most {
            retired.answers.note(dropped: table.removeNames(changes, &retired, epochs))
            use = Use()
        }
        let before = table.find(name)?.answerOctets
        let node = table.publish(answer, at: name, &retired, epochs)
        use.names += before == nil ? 1 : 0
        use.octets += node.answerOctets - (before ?? 0)
        return true
    }
}

/// Tables whose names are there for their answers alone.
extension NameTable {
    /// Publishes an answer at a name, which is there from now on.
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

    /// Takes a name away that has no answers any more.
    func retire(_ node: NameNode, _ retired: inout RetiredBlocks, _ epochs: Epochs) {
        remove(node)
        retired.retire(node.address, epochs)
    }

    /// Takes all names away. Returns how many answers they had that still held.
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

    /// Frees all names and their answers, when nobody reads them any more.
    func freeNames() {
        forEach { node in
            node.freeAnswers(answers)
            // SAFETY: the table owns its nodes, and it has no readers left.
            unsafe node.block.free()
        }
    }
}
