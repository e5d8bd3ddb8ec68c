import DequeModule
import RegistryStore

/// The revisions from the watch that wait for the cause of a removal. It performs no I/O.
///
/// etcd reports an expiry like a delete, but only a deleted key leaves its lease behind. A revision that could be an
/// expiry therefore waits until that lease has been read. The reads overlap, and the revisions stay in order.
struct HeldRevisions {
    /// A read of the lease whose keys a revision removes.
    struct Query: Equatable, Sendable {
        let lease: LeaseID
        let revision: Int64
    }

    private struct Held {
        let batch: FollowerCore.Batch
        /// In monotonic milliseconds.
        var waitsUntil: Int64
        var queriedLease: LeaseID?
        /// The result of that query, once it has finished.
        var hasOutlivedKeys: Bool?
    }

    /// Beyond either limit, the oldest revision is released with an unknown cause.
    static let maxWaitMilliseconds: Int64 = 500
    static let maxCount: Int = 10_000
    static let maxOpenQueries: Int = 64

    private var held = Deque<Held>()
    /// The latest revision that `nextQuery` has examined.
    private var examined: Int64 = 0
    private var openQueries: Int = 0

    var count: Int { held.count }

    mutating func add(_ batches: [FollowerCore.Batch], now: Int64) {
        if held.isEmpty { examined = 0 }
        held += batches.map { Held(batch: $0, waitsUntil: now + Self.maxWaitMilliseconds) }
    }

    /// Removes and returns the oldest revision, unless it must wait.
    ///
    /// - Parameter endedLease: Returns the lease whose expiry a revision would be in the mirror's current state.
    mutating func release(now: Int64, endedLease: (FollowerCore.Batch) -> LeaseID?) -> FollowerCore.Batch? {
        guard let first = held.first else { return nil }
        guard let lease = endedLease(first.batch) else { return held.removeFirst().batch }
        if first.queriedLease != lease {
            // When it was examined, the mirror lacked the last put of its key.
            (held[0].queriedLease, held[0].hasOutlivedKeys, examined) = (nil, nil, 0)
        } else if let hasOutlivedKeys = first.hasOutlivedKeys {
            held.removeFirst()
            return hasOutlivedKeys ? first.batch.explained(by: .deleted) : first.batch
        }
        let mayWait: Bool = now < first.waitsUntil && held.count <= Self.maxCount
        return mayWait ? nil : held.removeFirst().batch
    }

    /// Ends the wait of all revisions, which `release` then returns with what is known.
    mutating func stopWaiting() {
        for index in held.indices { held[index].waitsUntil = .min }
    }

    /// Returns the next lease to read. Each query must be passed to `finish`.
    mutating func nextQuery(endedLease: (FollowerCore.Batch) -> LeaseID?) -> Query? {
        guard openQueries < Self.maxOpenQueries else { return nil }
        for index in position(after: examined)..<held.count {
            examined = held[index].batch.revision
            guard held[index].queriedLease == nil, let lease = endedLease(held[index].batch) else { continue }
            held[index].queriedLease = lease
            openQueries += 1
            return Query(lease: lease, revision: examined)
        }
        return nil
    }

    mutating func finish(_ query: Query, hasOutlivedKeys: Bool) {
        openQueries -= 1
        let index: Int = position(after: query.revision - 1)
        guard index < held.count, held[index].batch.revision == query.revision,
            held[index].queriedLease == query.lease
        else { return }
        held[index].hasOutlivedKeys = hasOutlivedKeys
    }

    /// Returns the index of the first later revision.
    private func position(after revision: Int64) -> Int {
        var (lower, upper): (Int, Int) = (0, held.count)
        while lower < upper {
            let middle: Int = (lower + upper) / 2
            if held[middle].batch.revision <= revision { lower = middle + 1 } else { upper = middle }
        }
        return lower
    }
}

extension FollowerCore.Batch {
    /// Returns the batch with a cause for the removals that had none.
    func explained(by cause: RemovalCause) -> Self {
        let explained: [MirrorChange] = changes.map {
            if case .delete(let key, .unknown) = $0 { .delete(key: key, cause: cause) } else { $0 }
        }
        return Self(revision: revision, changes: explained)
    }
}
