import RegistryStore

/// The writes that this node has sent to an external store. They give an author to the changes that come back.
struct ExpectedWrites: Sendable {
    struct Expectation: Sendable {
        let write: ExpectedWrite
        /// Nil if regdns writes on its own initiative.
        let author: WriteAuthor?
        /// In monotonic milliseconds.
        let sentAt: Int64

        /// The duration of the lease that the write requests, or 0.
        var leaseMilliseconds: Int64 { if case .put(_, .own(let milliseconds)) = write { milliseconds } else { 0 } }

        /// A request waits until the mirror shows its writes, so a change after its end is someone else's.
        func isOpen(now: Int64) -> Bool { author.map { !$0.isFinished } ?? (now - sentAt < 2_000) }
    }

    private var writes: [EntryKey: Expectation] = [:]
    private var nextSweep: (count: Int, time: Int64) = (0, 0)
    private let maxCount: Int

    init(maxCount: Int) { self.maxCount = maxCount }

    /// Returns false if there is no room.
    mutating func add(_ write: ExpectedWrite, by author: WriteAuthor?, now: Int64) -> Bool {
        let key: EntryKey
        switch write {
        case .put(let entry, _), .delete(let entry):
            guard RecordedState.Kind(entry) != nil else { return true }
            key = Self.key(of: entry)
        case .rawPut(let raw, _): key = raw
        }
        if writes.count >= nextSweep.count || now >= nextSweep.time {
            writes = writes.filter { $0.value.isOpen(now: now) }
            nextSweep = (2 * writes.count + 64, now + 1_000)
        }
        // regdns's own write to the same instance, such as a check result, must not hide a client's.
        if author == nil, writes[key]?.author?.isFinished == false { return true }
        guard writes.count < maxCount else { return false }
        writes[key] = Expectation(write: write, author: author, sentAt: now)
        return true
    }

    /// Removes and returns the write that caused a change.
    mutating func take(_ change: Change, now: Int64) -> Expectation? {
        guard !writes.isEmpty, let entry = change.current ?? change.previous else { return nil }
        for key in [Self.key(of: entry), EntryKey(entry.namespace, entry.key)] {
            guard let expected = writes[key], expected.isOpen(now: now) else { continue }
            switch (expected.write, change.current) {
            case (.delete, nil): break
            case (.put(let planned, _), let current?) where Self.isAlike(planned, current): break
            case (.rawPut(_, let value), let current?) where current.storedValue ?? value == value: break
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
