import NIOCore
import RegistryStore
import Synchronization

/// etcd's `Watch` service. It has one hub per event loop with watches, and wakes the hubs when the store changes.
///
/// A hub reads each change once and distributes it to all watches on its loop. The observer only signals the hubs,
/// because any work it does delays all writers.
final class WatchService: RegistryObserver {
    private let context: V3Context
    private let doorbells = Mutex<[ObjectIdentifier: HubDoorbell]>([:])
    private let watchers = WatcherCount()

    init(context: V3Context) {
        self.context = context
        context.registry.addObserver(self, of: context.namespace)
    }

    /// Returns the hub of an event loop. Must be called on that loop.
    func hub(on loop: any EventLoop) -> WatchHub {
        loop.preconditionInEventLoop()
        let known = doorbells.withLock { $0[ObjectIdentifier(loop)] }
        if let known { return known.hub.value }
        let hub = WatchHub(loop: loop, context: context, count: watchers)
        let doorbell = HubDoorbell(hub: hub, loop: loop)
        doorbells.withLock { $0[ObjectIdentifier(loop)] = doorbell }
        return hub
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        doorbells.withLock { doorbells in for doorbell in doorbells.values { doorbell.ring() } }
    }
}

/// Wakes a hub from any thread, with at most one wake-up pending on its event loop.
final class HubDoorbell: Sendable {
    let hub: NIOLoopBound<WatchHub>
    private let loop: any EventLoop
    private let isRung = Atomic(false)
    private let need: HubNeed

    init(hub: WatchHub, loop: any EventLoop) {
        self.hub = NIOLoopBound(hub, eventLoop: loop)
        self.loop = loop
        need = hub.need
    }

    func ring() {
        guard need.exists, !isRung.exchange(true, ordering: .acquiringAndReleasing) else { return }
        loop.execute {
            // Reset before the hub reads, so that any later change triggers another wake-up.
            self.isRung.store(false, ordering: .releasing)
            self.hub.value.wake()
        }
    }
}

/// Whether a hub has any watches. Written on the hub's event loop and read by the store's writers.
final class HubNeed: Sendable {
    private let needed = Atomic(false)

    var exists: Bool { needed.load(ordering: .acquiring) }
    func set(_ value: Bool) { needed.store(value, ordering: .releasing) }
}

/// The number of watches across all streams.
final class WatcherCount: Sendable {
    private let count = Atomic(0)

    /// Increments the count. Returns false, without incrementing, if it would exceed `bound`.
    func add(bound: Int) -> Bool {
        if count.add(1, ordering: .relaxed).newValue <= bound { return true }
        remove(1)
        return false
    }

    func remove(_ number: Int) { count.subtract(number, ordering: .relaxed) }
}
