import RegistryStore
import Synchronization

/// Collects the work for `HealthMonitor`: changed entries, probe results and membership changes.
///
/// It runs under the store's lock, and ignores instances that are neither checked nor drained.
final class HealthInbox: RegistryObserver {
    struct Work {
        var keys: Set<EntryKey> = []
        /// Those of `keys` whose entry is new.
        var created: Set<EntryKey> = []
        /// The instances for which `RunningChecks` has a new status.
        var probed: Set<EntryKey> = []
        /// The instances that changed their key together with their health state, and the state before.
        var moves: [(entry: Entry, previous: HealthState)] = []
        var needsFullScan = false
        var hasMembershipChanged = false
    }

    private struct State {
        let maxKeys: Int
        var work = Work(needsFullScan: true)
        /// The targets of the drain records, by registrations namespace.
        var drained: [Namespace: Set<DrainRecord.Target>] = [:]
        var overflows = 0

        mutating func enqueue(_ key: EntryKey, isNew: Bool = false) {
            if work.keys.count < maxKeys {
                work.keys.insert(key)
                if isNew { work.created.insert(key) }
            } else if !work.needsFullScan {
                work.needsFullScan = true
                overflows += 1
            }
        }

        /// Records the transitions for which the etcd store moved an instance to or from its hidden key.
        mutating func addMoves(of batch: ChangeBatch) {
            for change in batch.changesJoiningMoves where work.moves.count < maxKeys {
                guard let old = change.previous, let new = change.current, old.key != new.key else { continue }
                let previous = old.health?.state ?? .passing
                if previous != new.health?.state ?? .passing { work.moves.append((new, previous)) }
            }
        }

        func isRelevant(_ entry: Entry) -> Bool {
            if entry.health != nil { return true }
            guard !drained.isEmpty, let targets = drained[entry.namespace], let id = entry.identity?.id else {
                return false
            }
            return targets.contains(.instance(id: id)) || entry.host.map { targets.contains(.host($0.folded)) } == true
        }
    }

    /// Yields when there is new work.
    let signals: AsyncStream<Void>
    private let continuation: AsyncStream<Void>.Continuation
    private let state: Mutex<State>

    /// - Parameter maxKeys: The most changed keys to queue. Beyond it, the monitor scans the store instead.
    init(maxKeys: Int = 65_536) {
        state = Mutex(State(maxKeys: maxKeys))
        (signals, continuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    var readsContent: Bool { false }

    /// How often the queue was full.
    var overflows: Int { state.withLock { $0.overflows } }

    func registryDidChange(_ batch: ChangeBatch) {
        let hasWork = state.withLock { state in
            var hasWork = batch.restarts
            if batch.restarts { state.work.needsFullScan = true }
            for change in batch.changes where change.contentChanged {
                let isRelevant =
                    change.current.map(state.isRelevant) == true || change.previous.map(state.isRelevant) == true
                guard isRelevant || change.namespace.kind == .health else { continue }
                hasWork = true
                state.enqueue(EntryKey(change.namespace, change.key), isNew: change.previous == nil)
                // The drain of an instance records whether the instance exists.
                guard let targets = state.drained[change.namespace] else { continue }
                let ids = [change.previous?.identity?.id, change.current?.identity?.id]
                for case let id? in ids where ids[0] != ids[1] && targets.contains(.instance(id: id)) {
                    state.enqueue(EntryKey(change.namespace.with(.health), DrainRecord.Target.instance(id: id).key))
                }
            }
            if hasWork, batch.changes.contains(where: { $0.current == nil }) { state.addMoves(of: batch) }
            return hasWork
        }
        if hasWork { wake() }
    }

    func addResult(of key: EntryKey) {
        state.withLock { _ = $0.work.probed.insert(key) }
        wake()
    }

    func membershipDidChange() {
        state.withLock { $0.work.hasMembershipChanged = true }
        wake()
    }

    func wake() { continuation.yield() }

    func take() -> Work {
        state.withLock { state in
            defer { state.work = Work() }
            return state.work
        }
    }

    /// Sets whether changes to the instances that a drain target matches are queued.
    func setDrained(_ isDrained: Bool, _ target: DrainRecord.Target, in namespace: Namespace) {
        state.withLock { state in
            if isDrained {
                state.drained[namespace, default: []].insert(target)
            } else {
                state.drained[namespace]?.remove(target)
                if state.drained[namespace]?.isEmpty == true { state.drained[namespace] = nil }
            }
        }
    }

    /// Returns the entries that have health or match a drain.
    func relevant(among entries: [Entry]) -> [Entry] {
        entries.filter(state.withLock { State(maxKeys: $0.maxKeys, drained: $0.drained) }.isRelevant)
    }
}

extension Registry {
    /// Passes the entries of a namespace to `body` in chunks, and lets other tasks run between them.
    func scan(_ namespace: Namespace, _ body: ([Entry]) -> Void) async {
        var lower: [UInt8] = []
        while true {
            let chunk = range(namespace: namespace, lower: lower, upper: nil, limit: 1_024)
            body(chunk.entries)
            guard chunk.more, let last = chunk.entries.last else { return }
            lower = last.key + [0]
            await Task.yield()
        }
    }
}
