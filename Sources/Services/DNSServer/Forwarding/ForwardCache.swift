package import DNSWire
package import Synchronization

/// A lock-free copy of the forwarder's cache, from which worker threads answer external names on the hot path.
///
/// Entries are added and removed together with those of the main cache. Expired responses, failures and responses that
/// need truncation are left to `DeferredAnswers`.
/// SAFETY: nodes and responses are unlinked before they are retired, both under the lock, and readers use them only
/// inside an epoch. A node's `number` field is its "recently used" flag. It is an aligned, zero-initialized word that
/// is only accessed atomically.
@safe
package final class ForwardCache: Sendable {
    /// The state protected by the lock.
    private struct State {
        var retired = RetiredBlocks()
        var chains = CachedChains()
        var clients: [IPNetwork] = []
    }

    let table = NameTable(seed: .random(in: .min ... .max))
    let epochs = Epochs()
    /// Address queries for names with fewer labels than this are not forwarded.
    package let ndots: Atomic<Int>
    private let state = Mutex(State())
    private let clientChanges = Atomic<UInt64>(0)
    private let answered = Atomic<Int>(0)

    package init(ndots: Int) { self.ndots = Atomic(ndots) }

    deinit { table.freeNames() }

    // MARK: Writer side

    /// The client networks that are allowed recursion.
    package var clients: [IPNetwork] {
        get { state.withLock { $0.clients } }
        set {
            state.withLock { $0.clients = newValue }
            clientChanges.add(1, ordering: .releasing)
        }
    }

    /// A version number that changes whenever `clients` does.
    var clientsCount: UInt64 { clientChanges.load(ordering: .acquiring) }

    /// The number of queries that worker threads answered from this cache.
    package var answeredCount: Int { answered.load(ordering: .relaxed) }

    /// Makes a response available to workers until it is removed or expires, unless `CachedChains` excludes it.
    package func publish(_ response: Response, for key: QuestionKey) {
        let targets = AliasTargets.of(response.composed, for: key)
        state.withLock { state in
            guard state.chains.admit(key, targets: targets) else { return remove(key, &state) }
            _ = table.publish(AnswerBlock.make(response.composed), at: key.name, &state.retired, epochs)
        }
    }

    /// Applies new routes, and removes the responses whose CNAME chains now lead to a name with another route.
    func use(_ router: RouteSelector) {
        state.withLock { state in
            for key in state.chains.use(router) { remove(key, &state) }
        }
    }

    /// Removes a published response.
    package func remove(_ key: QuestionKey) { state.withLock { remove(key, &$0) } }

    private func remove(_ key: QuestionKey, _ state: inout State) {
        state.chains.remove(key)
        guard let node = table.find(key.name) else { return }
        node.dropAnswer(key.type, &state.retired, epochs)
        if node.answers == 0 { table.retire(node, &state.retired, epochs) }
    }

    /// Whether a worker has served this name since the last call.
    package func wasUsed(_ key: QuestionKey) -> Bool {
        state.withLock { _ in
            guard let node = table.find(key.name) else { return false }
            return unsafe Self.mark(of: node).pointee.exchange(0, ordering: .relaxed) != 0
        }
    }

    /// Whether a worker has served this name since the last call of `wasUsed`.
    package func isMarkedUsed(_ key: QuestionKey) -> Bool {
        state.withLock { _ in
            guard let node = table.find(key.name) else { return false }
            return unsafe Self.mark(of: node).pointee.load(ordering: .relaxed) != 0
        }
    }

    // MARK: Reader side

    /// Returns a pointer to the node's "recently used" flag.
    private static func mark(of node: NameNode) -> UnsafeMutablePointer<Atomic<UInt32>> {
        unsafe node.block.pointer(at: NameNode.Offset.number, count: MemoryLayout<UInt32>.size).assumingMemoryBound(
            to: Atomic<UInt32>.self)
    }

    /// Marks a name as recently used. Call this inside an epoch.
    static func noteUse(of node: NameNode) {
        let mark = unsafe mark(of: node)
        if unsafe mark.pointee.load(ordering: .relaxed) == 0 { unsafe mark.pointee.store(1, ordering: .relaxed) }
    }

    /// Whether this is an address query for a name that is too short to forward.
    @inline(__always)
    package func isTooShort(labels: Int, _ type: RRType) -> Bool {
        labels > 0 && labels < ndots.load(ordering: .relaxed) && (type == .a || type == .aaaa)
    }

    func count(answered number: Int) { answered.add(number, ordering: .relaxed) }
}

/// One thread's state for reading `ForwardCache`.
struct ForwardCacheReader {
    /// This reader's slot in `ForwardCache.epochs`.
    private let number: Int
    private var clients: [IPNetwork] = []
    private var clientsCount = UInt64.max
    /// Whether the reader is inside an epoch. It enters at the first query of a batch that needs the cache.
    private(set) var isInside = false
    private var answered = 0

    /// Returns nil if there is no free reader slot.
    init?(_ answers: ForwardCache) {
        guard let number = answers.epochs.register() else { return nil }
        self.number = number
    }

    /// Enters an epoch. Called once per batch, because passing `answers` costs a retain and a release.
    @inline(never)
    mutating func enter(_ answers: ForwardCache) {
        answers.epochs.enter(number)
        isInside = true
        if answers.clientsCount != clientsCount {
            // Read the version first, so that a concurrent change triggers another reload. Copy the list so that
            // threads don't contend on its reference count.
            clientsCount = answers.clientsCount
            clients = answers.clients.map { $0 }
        }
    }

    mutating func leave(_ answers: ForwardCache) {
        guard isInside else { return }
        answers.epochs.leave(number)
        isInside = false
        if answered > 0 { answers.count(answered: answered) }
        answered = 0
    }

    /// Whether a client is allowed recursion.
    func allows(_ client: IPAddress) -> Bool {
        var index = 0
        while index < clients.count {
            if clients[index].contains(client) { return true }
            index += 1
        }
        return false
    }

    mutating func noteAnswer() { answered &+= 1 }
}
