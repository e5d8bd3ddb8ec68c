/// A write that a mirror sends to its external store.
package enum ExpectedWrite: Sendable {
    case put(Entry, LeaseRequest)
    case delete(Entry)
    /// A put of an etcd client, which is passed on without a plan.
    case rawPut(EntryKey, value: [UInt8])
}

/// The request of this node that made a change in an external store.
package struct OwnRequest: Sendable {
    fileprivate let write: ExpectedWrite
    /// Nil if regdns writes on its own initiative.
    package let author: WriteAuthor?
    /// In monotonic milliseconds.
    fileprivate let sentAt: Int64

    /// The duration of the lease that the write requests, or 0.
    package var leaseMilliseconds: Int64 {
        if case .put(_, .own(let milliseconds)) = write { milliseconds } else { 0 }
    }

    /// A request waits until the mirror shows its writes, so a change after its end is someone else's.
    fileprivate func isOpen(now: Int64) -> Bool { author.map { !$0.isFinished } ?? (now - sentAt < 2_000) }
}

/// The writes that this node has sent to an external store. They identify the changes that come back.
struct ExpectedWrites: Sendable {
    /// The number of writes for which there was no room.
    private(set) var droppedCount: Int = 0

    private var writes: [EntryKey: OwnRequest] = [:]
    private var nextSweep: (count: Int, time: Int64) = (0, 0)
    private let maxCount: Int

    init(maxCount: Int = 16_384) { self.maxCount = maxCount }

    mutating func add(_ write: ExpectedWrite, by author: WriteAuthor?, now: Int64) {
        let key: EntryKey
        switch write {
        case .put(let entry, _), .delete(let entry): key = Self.key(of: entry)
        case .rawPut(let raw, _): key = raw
        }
        if writes.count >= nextSweep.count || now >= nextSweep.time {
            writes = writes.filter { $0.value.isOpen(now: now) }
            nextSweep = (2 * writes.count + 64, now + 1_000)
        }
        // regdns's own write to the same instance, such as a check result, must not hide a client's.
        if author == nil, writes[key]?.author?.isFinished == false { return }
        guard writes.count < maxCount else { return droppedCount += 1 }
        writes[key] = OwnRequest(write: write, author: author, sentAt: now)
    }

    /// Removes and returns the request that has written or removed an entry.
    mutating func take(for entry: Entry, isRemoval: Bool, now: Int64) -> OwnRequest? {
        guard !writes.isEmpty else { return nil }
        for key in [Self.key(of: entry), EntryKey(entry.namespace, entry.key)] {
            guard let expected = writes[key], expected.isOpen(now: now) else { continue }
            switch expected.write {
            case .delete where isRemoval: break
            case .put(let planned, _) where !isRemoval && Self.isAlike(planned, entry): break
            case .rawPut(_, let value) where !isRemoval && entry.storedValue ?? value == value: break
            default: continue
            }
            return writes.removeValue(forKey: key)
        }
        return nil
    }

    /// The etcd store moves an instance between two keys, so instances are identified by their service and ID.
    private static func key(of entry: Entry) -> EntryKey {
        guard entry.storedValue == nil, let instance = entry.instance else {
            return EntryKey(entry.namespace, entry.key)
        }
        return EntryKey(entry.namespace, Array("\(instance.service)\0\(instance.id)".utf8))
    }

    /// Compares only fields that every store returns unchanged.
    private static func isAlike(_ a: Entry, _ b: Entry) -> Bool {
        guard a.storedValue == nil, b.storedValue == nil else {
            return a.storedValue == b.storedValue || a.registration != nil && a.registration == b.registration
        }
        return a.instance?.endpoint == b.instance?.endpoint && a.instance?.tags == b.instance?.tags
            && a.status == b.status && a.registration?.weight == b.registration?.weight
    }
}
