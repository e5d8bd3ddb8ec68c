import NIOCore
import RegistryStore
import Synchronization

/// etcd's `Watch` service. It has one hub per event loop with watches, and wakes the hubs when the store changes.
///
/// A hub reads each change once and distributes it to all watches on its loop. The observer only signals the hubs,
/// because any work it does delays all writers.
final class WatchService: RegistryObserver {
    private let context: V3Context
    private let wakers = Mutex<[ObjectIdentifier: HubWaker]>([:])
    private let watchers = WatcherCount()

    init(context: V3Context) {
        self.context = context
        context.registry.addObserver(self, of: context.namespace)
    }

    /// Returns the hub of an event loop. Must be called on that loop.
    func hub(on loop: any EventLoop) -> WatchHub {
        loop.preconditionInEventLoop()
        let known = wakers.withLock { $0[ObjectIdentifier(loop)] }
        if let known { return known.hub.value }
        let hub = WatchHub(loop: loop, context: context, count: watchers)
        let waker = HubWaker(hub: hub, loop: loop)
        wakers.withLock { $0[ObjectIdentifier(loop)] = waker }
        return hub
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        wakers.withLock { wakers in for waker in wakers.values { waker.scheduleWake() } }
    }
}

/// Wakes a hub from any thread, with at most one wake-up pending on its event loop.
final class HubWaker: Sendable {
    let hub: NIOLoopBound<WatchHub>
    private let loop: any EventLoop
    private let isWakeUpPending = Atomic(false)
    private let activeFlag: HubActiveFlag

    init(hub: WatchHub, loop: any EventLoop) {
        self.hub = NIOLoopBound(hub, eventLoop: loop)
        self.loop = loop
        activeFlag = hub.activeFlag
    }

    /// Schedules `WatchHub.wake`, unless the hub has no watches or a wake-up is already pending.
    func scheduleWake() {
        guard activeFlag.isActive, !isWakeUpPending.exchange(true, ordering: .acquiringAndReleasing) else { return }
        loop.execute {
            // Reset before the hub reads, so that any later change triggers another wake-up.
            self.isWakeUpPending.store(false, ordering: .releasing)
            self.hub.value.wake()
        }
    }
}

/// Whether a hub has any watches. Written on the hub's event loop and read by the store's writers.
final class HubActiveFlag: Sendable {
    private let flag = Atomic(false)

    var isActive: Bool { flag.load(ordering: .acquiring) }
    func set(_ value: Bool) { flag.store(value, ordering: .releasing) }
}

/// The number of watches across all streams.
final class WatcherCount: Sendable {
    private let count = Atomic(0)

    /// Increments the count. Returns false, without incrementing, if it would exceed `limit`.
    func add(limit: Int) -> Bool {
        if count.add(1, ordering: .relaxed).newValue <= limit { return true }
        remove(1)
        return false
    }

    func remove(_ number: Int) { count.subtract(number, ordering: .relaxed) }
}
