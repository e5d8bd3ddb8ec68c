import HTTPServer
import RegistryStore
import Synchronization

/// When each thing that clients ask for has last changed, and who waits for its next change.
///
/// The revisions of the store count everything, and a client must not wake for what it has not asked for. So the
/// store's feed is read once, here, and its revisions noted by `Topic`. Nothing is noted before somebody asks the first
/// time.
final class ChangeIndex: Sendable {
    /// What an answer is made of. Names of services and nodes are in lower case.
    enum Topic: Hashable, Sendable {
        /// The names of the services, and their tags.
        case services(Namespace)
        /// The instances of one service with their checks.
        case service(Namespace, String)
        /// All nodes that somebody has registered.
        case nodes(Namespace)
        /// One of them: where it is, and its own checks.
        case node(Namespace, String)
        /// What runs on a node, with the checks.
        case instances(Namespace, onNode: String)
        /// All instances and checks.
        case everything(Namespace)
        /// One key, or all keys below a folder, which ends with a slash or is empty.
        case keys(Namespace, ArraySlice<UInt8>)
    }

    /// Topics remembered at once. Beyond that the older half is forgotten: who waits for one of those is answered once
    /// without need.
    static let topicsMax = 131_072

    private static let endedMax = 65_536

    fileprivate struct Waiter {
        let topics: [Topic]
        let continuation: CheckedContinuation<Bool, Never>
    }

    fileprivate struct State {
        /// The revision of the store through which changes are noted.
        var position: Int64
        /// That of every topic that is not remembered.
        var floor: Int64
        var last: [Topic: Int64] = [:]
        var numbers = AnswerNumbers()
        var shared = SharedAnswers()
        var isAsked = false
        var waiters: [UInt64: Waiter] = [:]
        var waiting: [Topic: Set<UInt64>] = [:]
        var nextWaiter: UInt64 = 0
        /// Requests that were refused since too many waited.
        var refused = 0
        /// Heartbeats and sessions that are over, for `takeEnded`.
        var ended: [Entry] = []
        var hasMissedSome = false
        /// Whether services with active checks came, changed or went since somebody asked.
        var hasNewQuestions = true
        var woken: [CheckedContinuation<Bool, Never>] = []

        func revision(of topics: [Topic]) -> Int64 {
            // 0 means none to clients.
            max(1, topics.map { last[$0] ?? floor }.max() ?? floor)
        }
    }

    private let registry: Registry
    private let state: Mutex<State>
    /// Requests that may wait at once; more are refused.
    let waitingMax: Int
    private let share: TenantShare
    let hash = AnswerHash()

    init(registry: Registry, waitingMax: Int) {
        self.registry = registry
        self.waitingMax = waitingMax
        share = TenantShare(registry.limits)
        let revision = registry.revision
        state = Mutex(State(position: revision, floor: revision))
    }

    /// Reserves one of the tenant's blocking queries; nil, and counted as refused, if its share is used up.
    func waitingSlot(for tenant: Namespace) -> TenantShare.Slot? {
        let slot = share.slot(for: tenant, limit: waitingMax)
        if slot == nil { state.withLock { $0.refused += 1 } }
        return slot
    }

    /// Changes read from the store at once.
    private static let changesPerRead = 256

    /// Notes all that has happened until now, and wakes who has waited for it.
    func follow() {
        let woken = state.withLock { state in
            while true {
                do throws(RegistryError) {
                    let news = try registry.news(after: state.position, limit: Self.changesPerRead)
                    guard news.through != state.position else { break }
                    for batch in news.batches { state.note(batch) }
                    state.position = news.through
                } catch {
                    state.restart(at: registry.revision)
                }
            }
            defer { state.woken = [] }
            if !state.woken.isEmpty { state.shared = SharedAnswers() }
            return state.woken
        }
        for continuation in woken { continuation.resume(returning: true) }
    }

    /// The revision at which any of the topics has changed last, 1 at least.
    func revision(of topics: [Topic]) -> Int64 {
        state.withLock { state in
            if !state.isAsked {
                state.isAsked = true
                state.floor = state.position
            }
            return state.revision(of: topics)
        }
    }

    /// The number of an answer that was made after a revision; nil when its topics have changed since.
    ///
    /// - Parameter isShared: whether to keep the answer for others who wait with the same question.
    func number(
        of answer: HTTPAnswer, to question: UInt64, madeOf topics: [Topic], unchangedSince revision: Int64,
        isShared: Bool
    ) -> Int64? {
        let digest = hash([Array("\(answer.status.code)".utf8), answer.bytes])
        return state.withLock { state in
            guard state.revision(of: topics) == revision else { return nil }
            let number = state.numbers.number(ofAnswer: digest, to: question, changedAt: revision)
            if isShared {
                state.shared.keep(.init(revision: revision, answer: answer, number: number), to: question)
            }
            return number
        }
    }

    /// What somebody else was answered who waits with the same question.
    func sharedAnswer(to question: UInt64, at revision: Int64) -> SharedAnswers.Known? {
        state.withLock { $0.shared.answer(to: question, at: revision) }
    }

    /// Returns when one of the topics has changed after a revision, or the task is cancelled; false when there was no
    /// room to wait.
    func wait(for topics: [Topic], after revision: Int64) async -> Bool {
        let id = state.withLock { state in
            state.nextWaiter += 1
            return state.nextWaiter
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Bool, Never>) in
                let result = state.withLock { state -> Bool? in
                    // A cancellation before this point found no waiter to wake, so it is looked at here.
                    if Task.isCancelled || state.revision(of: topics) > revision { return true }
                    guard state.waiters.count < waitingMax else {
                        state.refused += 1
                        return false
                    }
                    state.add(Waiter(topics: topics, continuation: continuation), id)
                    return nil
                }
                if let result { continuation.resume(returning: result) }
            }
        } onCancel: {
            state.withLock { $0.remove(id) }?.resume(returning: true)
        }
    }

    /// Heartbeats and sessions that have ended up to a revision, each once. `hasMissedSome`: there may be others, which
    /// the feed has forgotten.
    func takeEnded() -> (entries: [Entry], hasMissedSome: Bool, position: Int64) {
        state.withLock { state in
            defer { (state.ended, state.hasMissedSome) = ([], false) }
            return (state.ended, state.hasMissedSome, state.position)
        }
    }

    /// Whether the services with active checks are to be looked through: all at first, later only after a change of
    /// such a one.
    func takeNewQuestions() -> Bool {
        follow()
        return state.withLock { state in
            defer { state.hasNewQuestions = false }
            return state.hasNewQuestions
        }
    }

    var counts: ConsulCounts {
        state.withLock {
            ConsulCounts(
                waiting: $0.waiters.count, refused: $0.refused, topics: $0.last.count, questions: $0.numbers.count)
        }
    }
}

extension ChangeIndex.State {
    fileprivate mutating func add(_ waiter: ChangeIndex.Waiter, _ id: UInt64) {
        waiters[id] = waiter
        for topic in waiter.topics { waiting[topic, default: []].insert(id) }
    }

    fileprivate mutating func remove(_ id: UInt64) -> CheckedContinuation<Bool, Never>? {
        guard let waiter = waiters.removeValue(forKey: id) else { return nil }
        for topic in waiter.topics {
            waiting[topic]?.remove(id)
            if waiting[topic]?.isEmpty == true { waiting[topic] = nil }
        }
        return waiter.continuation
    }

    /// Begins anew where nothing is known of what has happened: everybody looks again.
    fileprivate mutating func restart(at revision: Int64) {
        position = revision
        floor = revision
        last = [:]
        shared = SharedAnswers()
        hasMissedSome = true
        hasNewQuestions = true
        woken += waiters.values.map(\.continuation)
        waiters = [:]
        waiting = [:]
    }

    fileprivate mutating func note(_ batch: ChangeBatch) {
        if batch.restarts { restart(at: batch.revision) }
        for change in batch.changes {
            if change.current == nil, let past = change.previous, CheckBeat.isBeat(past) || Session.isSession(past) {
                end(past)
            }
            guard !change.isRenewal else { continue }
            // A node of an earlier version created this session; the full scan extends its lease.
            if change.current.flatMap({ Session($0) })?.hasShortLease == true { hasMissedSome = true }
            if [change.previous, change.current].contains(where: { $0.map(ServiceRecord.hasActiveChecks) ?? false }) {
                hasNewQuestions = true
            }
            guard isAsked else { continue }
            for topic in ChangeIndex.topics(of: change) { touch(topic, batch.revision) }
        }
        if last.count > ChangeIndex.topicsMax { forget() }
    }

    /// Keeps what has ended; beyond the bound everything is looked through instead.
    private mutating func end(_ entry: Entry) {
        if ended.count < ChangeIndex.endedMax { ended.append(entry) } else { hasMissedSome = true }
    }

    private mutating func touch(_ topic: ChangeIndex.Topic, _ revision: Int64) {
        last[topic] = revision
        for id in waiting[topic] ?? [] { if let continuation = remove(id) { woken.append(continuation) } }
    }

    private mutating func forget() {
        let revisions = last.values.sorted()
        floor = revisions[revisions.count / 2]
        last = last.filter { $0.value > floor }
    }
}

extension ChangeIndex {
    /// What a change is to those who ask.
    fileprivate static func topics(of change: Change) -> [Topic] {
        guard let kind = change.namespace.kind else { return [] }
        switch kind {
        case .registrations:
            if let key = KeyValues.name(ofKey: change.key) { return keyTopics(change.namespace, key) }
            return serviceTopics(change)
        case .consul:
            let tenant = change.namespace.with(.registrations)
            if let key = KeyValues.name(ofAttributes: change.key) ?? KeyValues.name(ofKey: change.key) {
                return keyTopics(tenant, key)
            }
            guard let node = NodeRecord.name(ofKey: change.key) else { return [] }
            return [.node(tenant, node), .nodes(tenant), .everything(tenant)]
        case .definitions, .directories, .settings, .leaseAliases: return []
        }
    }

    private static func serviceTopics(_ change: Change) -> [Topic] {
        let (before, after) = (change.previous?.identity, change.current?.identity)
        guard before != nil || after != nil else { return [] }
        var topics: [Topic] = [.everything(change.namespace)]
        var nodes: Set<String> = []
        for entry in [change.previous, change.current] {
            guard let entry, let identity = entry.identity else { continue }
            topics.append(.service(change.namespace, identity.service.lowercased()))
            nodes.insert(ServiceRecord.node(of: entry).lowercased())
        }
        topics += nodes.map { .instances(change.namespace, onNode: $0) }
        // An instance of another door has another node when it moves.
        if nodes.count > 1 { topics.append(.nodes(change.namespace)) }
        if before?.service != after?.service || before?.tags != after?.tags {
            topics.append(.services(change.namespace))
        }
        return topics
    }

    /// The key and all folders that it is in.
    private static func keyTopics(_ tenant: Namespace, _ key: ArraySlice<UInt8>) -> [Topic] {
        let slash = UInt8(ascii: "/")
        let folders = key.indices.filter { key[$0] == slash }.map { key[...$0] }
        return ([key[key.startIndex..<key.startIndex], key] + folders).map { .keys(tenant, $0) }
    }

    /// The folder of all keys with a prefix.
    static func folder(ofPrefix prefix: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        prefix.lastIndex(of: UInt8(ascii: "/")).map { prefix[...$0] } ?? prefix[prefix.startIndex..<prefix.startIndex]
    }
}

/// What Consul's clients keep this node busy with.
package struct ConsulCounts: Sendable {
    /// Requests that wait for a change, and those that were refused since too many did.
    package let waiting: Int
    package let refused: Int
    /// Things whose last change is remembered, and questions whose last answer is.
    package let topics: Int
    package let questions: Int
}
