import Basics
package import Metrics
import Synchronization

extension Registry {
    /// How long `update` tries. The time restarts when a writer that it waits for succeeds.
    package static let updateMilliseconds: Int64 = 10_000

    /// Applies the writes that `plan` derives from the current entries, and plans again after a conflict.
    ///
    /// The intents must be conditional on what was read. With an external store, where each conflict costs a round
    /// trip, this node's writers of one key take turns, so `plan` must not call `update` itself.
    ///
    /// - Parameter convert: Maps an error of the store, which is `contended` if the time has run out.
    /// - Returns: Nil if there was nothing to write.
    @discardableResult
    package func update<Failure: Error>(
        through writer: any RegistryWriter, mappingErrors convert: (RegistryError) -> Failure,
        _ plan: () async throws(Failure) -> [Intent]
    ) async throws(Failure) -> Receipt? {
        var start: Int64 = clock.monotonicMilliseconds()
        var intents: [Intent] = try await plan()
        func replan() async throws(Failure) {
            guard clock.monotonicMilliseconds() - start < Self.updateMilliseconds, !Task.isCancelled else {
                updates.timeouts.add(1, ordering: .relaxed)
                throw convert(.contended)
            }
            intents = try await plan()
        }
        func write(isOutdated: Bool) async throws(Failure) -> Receipt? {
            if isOutdated { try await replan() }
            var maxPause: Int = 0
            while !intents.isEmpty {
                do throws(RegistryError) {
                    return try await writer.apply(intents)
                } catch .preconditionFailed, .notFound, .contended {
                    updates.conflicts.add(1, ordering: .relaxed)
                } catch {
                    throw convert(error)
                }
                if maxPause > 0 { try? await Task.sleep(for: .milliseconds(Int.random(in: 0...maxPause))) }
                maxPause = min(maxPause + 5, 50)
                try await replan()
            }
            return nil
        }
        guard isMirror, let key = intents.contestedKey else { return try await write(isOutdated: false) }
        let (queue, isFirst): (UpdateQueues.Queue, Bool) = updates.join(key)
        defer { updates.leave(key) }
        return try await queue.turn.take { () async throws(Failure) in
            start = max(start, queue.succeededAt.load(ordering: .relaxed))
            let receipt: Receipt? = try await write(isOutdated: !isFirst)
            queue.succeededAt.store(clock.monotonicMilliseconds(), ordering: .relaxed)
            return receipt
        }
    }

    /// Runs an `update` whose plan fails like the store.
    package func update(
        through writer: any RegistryWriter, _ plan: () async throws(RegistryError) -> [Intent]
    ) async throws(RegistryError) {
        try await update(through: writer, mappingErrors: { $0 }, plan)
    }
}

/// The writers that are in `Registry.update`, by key.
package final class UpdateQueues: Sendable {
    fileprivate final class Queue: Sendable {
        let turn = AsyncSemaphore(1)
        let succeededAt = Atomic<Int64>(.min)
    }

    private let queues = Mutex<[EntryKey: (queue: Queue, length: Int)]>([:])
    fileprivate let conflicts = Atomic<Int>(0)
    fileprivate let timeouts = Atomic<Int>(0)

    /// The number of writers that have a turn or wait for one.
    package var count: Int { queues.withLock { $0.values.reduce(0) { $0 + $1.length } } }

    package var metrics: [MetricFamily] {
        [
            .gauge(
                "regdns_registry_updates_queued", "Edits that are in progress or queued for an external store.", count),
            .counter(
                "regdns_registry_update_conflicts_total", "Edits repeated because another write changed the entry.",
                conflicts.load(ordering: .relaxed)),
            .counter(
                "regdns_registry_update_timeouts_total", "Edits abandoned after 10 s without progress.",
                timeouts.load(ordering: .relaxed)),
        ]
    }

    fileprivate func join(_ key: EntryKey) -> (queue: Queue, isFirst: Bool) {
        queues.withLock { queues in
            let (queue, length): (Queue, Int) = queues[key] ?? (Queue(), 0)
            queues[key] = (queue, length + 1)
            return (queue, length == 0)
        }
    }

    fileprivate func leave(_ key: EntryKey) {
        queues.withLock { if $0[key]?.length == 1 { $0[key] = nil } else { $0[key]?.length -= 1 } }
    }
}

extension [Intent] {
    /// The first key that the batch changes, or nil if it changes none or cannot conflict.
    fileprivate var contestedKey: EntryKey? {
        var hasRequirement: Bool = false
        for intent in self {
            switch intent {
            case .require: hasRequirement = true
            case .amend, .expire: return intent.target
            case .put(_, _, _, _, let conditions), .delete(_, _, let conditions):
                if hasRequirement || !conditions.isEmpty { return intent.target }
            case .renew, .reassert, .deleteRange: continue
            }
        }
        return nil
    }
}
