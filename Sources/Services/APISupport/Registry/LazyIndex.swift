import Basics
package import HTTPServer
package import Metrics
package import RegistryStore
import ServerRuntime
import Synchronization

/// Data that is derived from all instances of a namespace, and can be updated one instance at a time.
package protocol InstanceIndex: Sendable {
    mutating func add(_ entry: Entry)
    /// Removes an instance. `entry` has the key and content of one that was added, but may be another object.
    mutating func remove(_ entry: Entry)
    /// Called after a series of changes, before the index is read. It may read the registry.
    mutating func finishChanges()
    /// The estimated memory, without the entries. O(1).
    var bytes: Int { get }
    /// Whether the index also follows this record of its API. It may be added or removed twice.
    static func isRecord(_ entry: Entry) -> Bool
    /// Returns all such records of a tenant.
    static func records(of tenant: Namespace, in registry: Registry) -> [Entry]
}

extension InstanceIndex {
    package mutating func finishChanges() {}
    package static func isRecord(_ entry: Entry) -> Bool { false }
    package static func records(of tenant: Namespace, in registry: Registry) -> [Entry] { [] }
}

/// Builds an index of a namespace when it is first read, and maintains it from then on.
///
/// Writers only queue their changes, and the next reader applies them. An index is dropped once a quarter of its
/// instances have changed without a read, so one that is no longer used does not cost memory or time for long.
package final class LazyIndex<Index: InstanceIndex>: RegistryObserver {
    /// Smaller namespaces are cheap to scan, and get no index.
    package static var minInstances: Int { 64 }

    /// The estimated memory of a slot with an empty index.
    private static var slotBytes: Int { 512 }

    private struct Queue {
        var changes: [(previous: Entry?, current: Entry?)] = []
        /// The memory that `changes` retains.
        var bytes: Int = 0
        var maxCount: Int = .max
        var isBuilt: Bool = false
    }

    /// A namespace's index. A slot that has been dropped still has every change from before a reader found it.
    private final class Slot: Sendable {
        /// The index and the memory that is reserved for it. Locked before the store.
        let content = Mutex<(index: Index?, bytes: Int)>((nil, 0))
        /// Locked after the store.
        let queue = Mutex(Queue())
        let budget: MemoryBudget

        init(_ budget: MemoryBudget) { self.budget = budget }

        deinit { budget.release(content.withLock { $0.bytes } + queue.withLock { $0.bytes }) }
    }

    private let empty: Index
    private let registry: Registry
    private let memory: IndexMemory
    private let slots = Mutex<[Namespace: Slot]>([:])
    /// While this is false, writers need not lock `slots`. A reader sets it before it takes the store's lock to build
    /// an index, so every later writer sees it.
    private let hasBeenRead: Atomic<Bool> = Atomic(false)

    /// - Parameter empty: The index of a namespace without instances.
    package init(_ empty: Index, of registry: Registry, in memory: IndexMemory) {
        self.empty = empty
        self.registry = registry
        self.memory = memory
        registry.addObserver(self)
    }

    /// Calls `body` with an index that has every change from before this call.
    ///
    /// - Returns: Nil if the namespace is small or its index does not fit. The caller then has to scan the instances.
    /// - Throws: As `LargeListLimiter.write` does.
    package nonisolated(nonsending) func read<Value: Sendable>(
        _ namespace: Namespace, _ body: (Index) -> Value
    ) async throws(APIError) -> Value? {
        try await LargeListLimiter.shared.write(of: work(toUpdate: namespace), for: namespace) {
            read(now: namespace, body)
        }
    }

    /// Returns the index, or a temporary one where `read` would return nil. The caller has already chosen its thread by
    /// `work(toUpdate:)`. Release the result soon, because the next read would otherwise have to copy it.
    package func current(_ namespace: Namespace) -> Index {
        if let index = read(now: namespace, { $0 }) { return index }
        var index: Index = empty
        for entry in registry.instances(namespace: namespace) + Index.records(of: namespace, in: registry) {
            index.add(entry)
        }
        index.finishChanges()
        return index
    }

    /// Returns how many entries the next read has to add or remove.
    package func work(toUpdate namespace: Namespace) -> Int {
        backlog(of: slots.withLock { $0[namespace] }) ?? registry.instanceCount(namespace: namespace)
    }

    private func backlog(of slot: Slot?) -> Int? { slot?.queue.withLock { $0.isBuilt ? $0.changes.count : nil } }

    private func read<Value: Sendable>(now namespace: Namespace, _ body: (Index) -> Value) -> Value? {
        let existing: Slot? = slots.withLock { $0[namespace] }
        guard backlog(of: existing) != nil || registry.instanceCount(namespace: namespace) >= Self.minInstances else {
            return nil
        }
        let slot: Slot = existing ?? slot(for: namespace)
        return slot.content.withLock { content -> Value? in
            guard update(&content, of: slot, in: namespace) else {
                content.index = nil
                if drop(slot, of: namespace) { memory.overflows.add(1, ordering: .relaxed) }
                return nil
            }
            return content.index.map(body)
        }
    }

    private func slot(for namespace: Namespace) -> Slot {
        hasBeenRead.store(true, ordering: .relaxed)
        return slots.withLock { slots in
            let slot: Slot = slots[namespace] ?? Slot(memory.budget)
            slots[namespace] = slot
            return slot
        }
    }

    /// Builds the index or applies the queued changes. Returns false if it does not fit.
    private func update(_ content: inout (index: Index?, bytes: Int), of slot: Slot, in namespace: Namespace) -> Bool {
        func reserve(_ index: Index) -> Bool {
            let growth: Int = Self.slotBytes + index.bytes - content.bytes
            if growth < 0 { memory.budget.release(-growth) }
            guard growth <= 0 || memory.budget.reserve(growth) else { return false }
            content.bytes += growth
            return true
        }
        let isBuilt: Bool = content.index != nil
        var index: Index = content.index.take() ?? empty
        if isBuilt {
            // The changes stay in the queue meanwhile, so that other readers see how long they would wait.
            let queue: Queue = slot.queue.withLock { $0 }
            for (previous, current) in queue.changes {
                if let previous { index.remove(previous) }
                if let current { index.add(current) }
            }
            if !queue.changes.isEmpty { dequeue(queue, from: slot) }
        } else {
            let entries: [Entry] = registry.instances(namespace: namespace) {
                dequeue(slot.queue.withLock { $0 }, from: slot)
            }
            for (offset, entry) in (entries + Index.records(of: namespace, in: registry)).enumerated() {
                index.add(entry)
                guard offset % 256 != 0 || reserve(index) else { return false }
            }
            slot.queue.withLock { ($0.maxCount, $0.isBuilt) = (max(Self.minInstances, entries.count / 4), true) }
            memory.builds.add(1, ordering: .relaxed)
        }
        index.finishChanges()
        guard reserve(index) else { return false }
        content.index = index
        return true
    }

    private func dequeue(_ applied: Queue, from slot: Slot) {
        slot.queue.withLock { queue in
            queue.changes = Array(queue.changes.dropFirst(applied.changes.count))
            queue.bytes -= applied.bytes
        }
        memory.budget.release(applied.bytes)
    }

    /// Returns false if the slot had been dropped already.
    @discardableResult
    private func drop(_ slot: Slot, of namespace: Namespace) -> Bool {
        slots.withLock { $0[namespace] === slot && $0.removeValue(forKey: namespace) != nil }
    }

    // MARK: Observing

    package var readsContent: Bool { false }

    package func registryDidChange(_ batch: ChangeBatch) {
        guard batch.restarts else { return enqueue(batch.changes) }
        BackgroundResult.free(slots.withLock { exchange(&$0, with: [:]) })
    }

    package func registryDidRestamp(_ changes: [Change]) { enqueue(changes) }

    private static func ifFollowed(_ entry: Entry) -> Entry? {
        entry.isVisibleInstance || Index.isRecord(entry) ? entry : nil
    }

    private func enqueue(_ changes: [Change]) {
        guard hasBeenRead.load(ordering: .relaxed) else { return }
        slots.withLock { slots in
            guard !slots.isEmpty else { return }
            for change in changes {
                let previous: Entry? = change.previous.flatMap(Self.ifFollowed)
                let current: Entry? = change.current.flatMap(Self.ifFollowed)
                guard let entry: Entry = current ?? previous else { continue }
                let namespace: Namespace =
                    entry.isVisibleInstance ? entry.namespace : entry.namespace.with(.registrations)
                let isQueued: Bool? = slots[namespace]?.queue.withLock { queue in
                    let bytes: Int = 32 + (previous?.cost ?? 0)
                    guard queue.changes.count < queue.maxCount, memory.budget.reserve(bytes) else { return false }
                    queue.changes.append((previous, current))
                    queue.bytes += bytes
                    return true
                }
                if isQueued == false { BackgroundResult.free(slots.removeValue(forKey: namespace)) }
            }
        }
    }
}

/// The memory limit and the counters that the `LazyIndex`es of one API share.
package final class IndexMemory: ServerPart {
    fileprivate let budget: MemoryBudget
    fileprivate let builds = Atomic<Int>(0)
    fileprivate let overflows = Atomic<Int>(0)
    private let prefix: String
    private let owner: String

    /// - Parameter owner: The name of the API, for the help text of the metrics.
    package init(limit: Int, metricPrefix: String, of owner: String) {
        budget = MemoryBudget(limit: limit)
        prefix = metricPrefix
        self.owner = owner
    }

    /// The size of the indexes and their queued changes.
    package var bytes: Int { budget.count }

    package func metrics() -> [MetricFamily] {
        [
            .gauge("\(prefix)index_bytes", "Size of the indexes of the \(owner).", bytes),
            .counter(
                "\(prefix)index_builds_total", "Times an index of the \(owner) was built from all instances.",
                builds.load(ordering: .relaxed)),
            .counter(
                "\(prefix)index_overflows_total",
                "Times the \(owner) scanned all instances because an index exceeded its size limit.",
                overflows.load(ordering: .relaxed)),
        ]
    }
}
