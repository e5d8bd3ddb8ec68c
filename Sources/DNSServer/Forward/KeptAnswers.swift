import DNSWire
import Synchronization

/// What the forwarder's cache holds, where the threads of the DNS find it without a lock: so they answer such questions
/// in their batches, as those for names of ours.
///
/// It has what the cache has, and loses it at the same moment. What is expired, failed or does not fit is left to
/// `DeferredAnswers`, which knows what to do then.
///
/// SAFETY: nodes and answers are unlinked before they are retired, both under the lock; readers use them inside an
/// epoch. A node's number tells whether somebody has asked for it; it is an aligned word of zeroed memory, used as an
/// atomic alone.
@safe
final class KeptAnswers: Sendable {
    /// Which questions a thread may answer from here, beside those of clients that may have others asked.
    private struct State {
        var retired = RetiredBlocks()
        var clients: [ClientNetwork] = []
    }

    let table = NameTable(seed: .random(in: .min ... .max))
    let epochs = Epochs()
    /// Hosts with fewer labels are not asked for at other servers.
    let ndots: Atomic<Int>
    private let state = Mutex(State())
    private let clientChanges = Atomic<UInt64>(0)
    private let answered = Atomic<Int>(0)

    init(ndots: Int) { self.ndots = Atomic(ndots) }

    deinit { table.freeNames() }

    // MARK: the cache's side

    /// Whose questions for other names are forwarded.
    var clients: [ClientNetwork] {
        get { state.withLock { $0.clients } }
        set {
            state.withLock { $0.clients = newValue }
            clientChanges.add(1, ordering: .releasing)
        }
    }

    /// Another number when `clients` has changed.
    var clientsCount: UInt64 { clientChanges.load(ordering: .acquiring) }

    /// Questions that threads have answered.
    var answeredCount: Int { answered.load(ordering: .relaxed) }

    /// Shows an answer until it is taken away, or until the end of its life.
    func publish(_ answer: ComposedAnswer, for key: QuestionKey) {
        let block = AnswerBlock.make(answer)
        state.withLock { state in _ = table.publish(block, at: key.name, &state.retired, epochs) }
    }

    /// Takes away what `publish` has shown.
    func remove(_ key: QuestionKey) {
        state.withLock { state in
            guard let node = table.find(key.name) else { return }
            node.dropAnswer(key.type, &state.retired, epochs)
            if node.answers == 0 { table.retire(node, &state.retired, epochs) }
        }
    }

    /// Whether a thread has answered with it since the last call.
    func wasUsed(_ key: QuestionKey) -> Bool {
        state.withLock { _ in
            guard let node = table.find(key.name) else { return false }
            return unsafe Self.mark(of: node).pointee.exchange(0, ordering: .relaxed) != 0
        }
    }

    // MARK: the threads' side

    private static func mark(of node: NameNode) -> UnsafeMutablePointer<Atomic<UInt32>> {
        unsafe node.block.pointer(at: NameNode.Offset.number, count: MemoryLayout<UInt32>.size).assumingMemoryBound(
            to: Atomic<UInt32>.self)
    }

    /// Notes that a thread answers with it. Inside an epoch.
    static func noteUse(of node: NameNode) {
        let mark = unsafe mark(of: node)
        if unsafe mark.pointee.load(ordering: .relaxed) == 0 { unsafe mark.pointee.store(1, ordering: .relaxed) }
    }

    /// Whether a question is one for a host that other servers are not asked for.
    @inline(__always)
    func isTooShort(labels: Int, _ type: RRType) -> Bool {
        labels > 0 && labels < ndots.load(ordering: .relaxed) && (type == .a || type == .aaaa)
    }

    func count(answered number: Int) { answered.add(number, ordering: .relaxed) }
}

/// What a thread knows of `KeptAnswers`, for itself alone.
struct KeptAnswersReader {
    private let number: Int
    private var clients: [ClientNetwork] = []
    private var clientsCount = UInt64.max
    /// Whether it is inside an epoch, from the first question of a batch on that may be answered from here.
    private(set) var isInside = false
    private var answered = 0

    /// nil when there is no place for another reader.
    init?(_ answers: KeptAnswers) {
        guard let number = answers.epochs.register() else { return nil }
        self.number = number
    }

    /// Once for a batch: whoever has `answers` counts references to them here.
    @inline(never)
    mutating func enter(_ answers: KeptAnswers) {
        answers.epochs.enter(number)
        isInside = true
        if answers.clientsCount != clientsCount {
            // The number first: a change in between is looked at again. The list is a copy, so that threads which count
            // references to theirs do not wait for each other.
            clientsCount = answers.clientsCount
            clients = answers.clients.map { $0 }
        }
    }

    mutating func leave(_ answers: KeptAnswers) {
        guard isInside else { return }
        answers.epochs.leave(number)
        isInside = false
        if answered > 0 { answers.count(answered: answered) }
        answered = 0
    }

    /// Whether a client may have others asked.
    func allows(_ client: ClientAddress) -> Bool {
        var place = 0
        while place < clients.count {
            if clients[place].contains(client) { return true }
            place += 1
        }
        return false
    }

    mutating func noteAnswer() { answered &+= 1 }
}
