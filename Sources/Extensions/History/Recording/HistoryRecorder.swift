import Basics
import RegistryStore
import Synchronization

/// Gives the registry's changes an ID and an author, and passes them to the store and the audit log.
final class HistoryRecorder: ChangeRecorder {
    private struct State {
        var lastID: HistoryID = .min
        var random: SplitMix64
        var deletes: RemoteDeletes
        /// The latest requests that changed the drain of a host.
        var hostDrains: [(key: EntryKey, author: WriteAuthor)] = []

        mutating func nextID(at now: Int64) -> HistoryID {
            lastID = lastID.next(at: now, using: &random)
            return lastID
        }
    }

    private struct Writer {
        let dot: Dot
        var author: WriteAuthor?
        var isOwn: Bool
        var leaseMilliseconds: Int64 = 0
    }

    private static let maxHostDrains: Int = 64

    let tickets: EntryTickets
    /// Nil if the history is off.
    private let store: HistoryStore?
    private let log: AuditLog
    private let origin: UInt64
    private let isMirror: Bool
    private let completeness: Completeness
    private let clock: RegistryClock
    private let state: Mutex<State>

    init(of registry: Registry, store: HistoryStore?, log: AuditLog, clock: RegistryClock, tickets: EntryTickets) {
        self.tickets = tickets
        self.store = store
        self.log = log
        self.clock = clock
        origin = registry.origin
        isMirror = registry.isMirror
        completeness = registry.completeness
        state = Mutex(State(random: SplitMix64(seed: origin), deletes: RemoteDeletes(isMirror: isMirror)))
    }

    func record(_ batch: ChangeBatch, leases: (Change) -> (previous: LeaseTerms?, current: LeaseTerms?)) {
        // What a node loads from its peers or its store has not changed now.
        let isLoading: Bool = batch.restarts || completeness.has(.loading) || completeness.has(.neverSynced)
        var last: PendingChange?
        var requested: Writer?
        for change in isMirror ? batch.changesJoiningMoves : batch.changes {
            guard change.contentChanged, !change.isRenewal,
                let kind = change.current.flatMap(RecordedState.Kind.init)
                    ?? change.previous.flatMap(RecordedState.Kind.init)
            else { continue }
            // A side effect has the version of an earlier write, and belongs to the change that caused it.
            if !change.isSideEffect { requested = writer(of: change, in: batch) }
            guard var writer = requested, writer.isOwn || !isLoading else { continue }
            followHostDrains(change, of: kind, &writer)
            let continuesEntry: Bool = writer.author?.entryNumber ?? 0 != 0
            if !continuesEntry, let author = writer.author { redeemTicket(of: author, in: change.namespace) }
            guard kind.isRecorded(isDelete: change.current == nil, by: writer.author) else { continue }
            let id: HistoryID = id(of: change, by: writer, revision: batch.revision, after: last)
            var terms: (previous: LeaseTerms?, current: LeaseTerms?) = leases(change)
            // A mirror learns the duration of a new lease only after the change.
            if isMirror { terms.current?.milliseconds = writer.leaseMilliseconds }
            let pending = PendingChange(
                id: id, change: change, dot: writer.dot, leases: terms, author: writer.author, isOwn: writer.isOwn,
                isAudited: writer.author != nil && change.isAudited(kind),
                replacesOwn: !isMirror && change.previous?.version.origin == origin)
            if pending.isAudited { log.add(pending) }
            store?.add(pending, continuesEntry: continuesEntry)
            last = pending
        }
    }

    /// Reserves the ID of an entry that several requests will make.
    func begin(in tenant: Namespace) -> (id: HistoryID, ticket: String) {
        let id: HistoryID = state.withLock { $0.nextID(at: clock.unixMilliseconds()) }
        return (id, tickets.ticket(for: id, in: tenant))
    }

    private func redeemTicket(of author: WriteAuthor, in namespace: Namespace) {
        guard let id = author.ticket.flatMap({ tickets.entry(of: $0, in: namespace, now: clock.unixMilliseconds()) })
        else { return }
        (author.entryNumber, author.isCommand) = (id.number, true)
    }

    /// The health monitor may apply a host's drain to an instance before the request does. That is still its doing.
    private func followHostDrains(_ change: Change, of kind: RecordedState.Kind, _ writer: inout Writer) {
        if kind == .drain, let author = writer.author {
            let key = EntryKey(change.namespace, change.key)
            state.withLock { $0.hostDrains = $0.hostDrains.suffix(Self.maxHostDrains - 1) + [(key, author)] }
        }
        guard writer.author == nil, writer.isOwn || isMirror, let previous = change.previous,
            let current = change.current,
            previous.health?.drain != current.health?.drain, let host = current.host
        else { return }
        let key = EntryKey(change.namespace.with(.health), DrainRecord.Target.host(host).key)
        guard let author = state.withLock({ $0.hostDrains.last { $0.key == key }?.author }), !author.isFinished else {
            return
        }
        writer.author = author
        writer.isOwn = true
    }

    private func writer(of change: Change, in batch: ChangeBatch) -> Writer {
        guard !isMirror else {
            let request: OwnRequest? = batch.request(for: change)
            return Writer(
                dot: Dot(origin: 0, sequence: UInt64(clamping: change.current?.modRevision ?? batch.revision)),
                author: request?.author, isOwn: request != nil, leaseMilliseconds: request?.leaseMilliseconds ?? 0)
        }
        // A peer that never removed the instance has no record of its return.
        guard change.version.origin == origin else {
            return Writer(dot: change.version.dot, isOwn: change.revertsExpiry)
        }
        let author: WriteAuthor? = change.kind == .expiry ? nil : .current
        return Writer(dot: change.version.dot, author: author?.isFinished == false ? author : nil, isOwn: true)
    }

    /// A request is one entry. Without one, so are the neighboring changes of a batch that do the same to one service,
    /// or that change the parts of one policy.
    private func id(of change: Change, by writer: Writer, revision: Int64, after last: PendingChange?) -> HistoryID {
        let author: WriteAuthor? = writer.author
        if let number = author?.entryNumber, number != 0 { return HistoryID(number: number) }
        let deleted: Entry? = !writer.isOwn && change.kind == .delete ? change.previous : nil
        if author == nil, let last, last.author == nil, last.dot.origin == writer.dot.origin,
            deleted == nil && change.continues(last.change) || change.isOtherPolicyPart(than: last.change)
        {
            return last.id
        }
        guard store != nil else { return .min }
        let id: HistoryID = state.withLock { state in
            if let deleted, let id = state.deletes.join(deleteOf: deleted, change.version, revision: revision) {
                return id
            }
            let id: HistoryID = state.nextID(at: clock.unixMilliseconds())
            if let deleted { state.deletes.start(id, deleteOf: deleted, change.version, revision: revision) }
            return id
        }
        author?.entryNumber = id.number
        return id
    }
}

extension Change {
    fileprivate func isAudited(_ kind: RecordedState.Kind) -> Bool {
        guard let current, kind == .instance else { return current == nil || kind == .drain || kind == .policy }
        guard let previous else { return false }
        func hasMaintenance(_ entry: Entry) -> Bool {
            entry.health?.results.contains { $0.state == .maintenance } == true
        }
        return !current.isVisibleInstance || hasMaintenance(previous) != hasMaintenance(current)
    }

    fileprivate func isOtherPolicyPart(than other: Change) -> Bool {
        namespace.kind == .policies && namespace == other.namespace && key != other.key
            && RoutingPolicy.encodedService(ofKey: key) == RoutingPolicy.encodedService(ofKey: other.key)
    }

    /// Updates are never joined, because their causes can differ.
    fileprivate func continues(_ other: Change) -> Bool {
        guard kind == other.kind, revertsExpiry == other.revertsExpiry,
            current == nil || previous == nil && other.previous == nil,
            let service = (current ?? previous)?.indexedService
        else { return false }
        return namespace == other.namespace && service == (other.current ?? other.previous)?.indexedService
    }
}
