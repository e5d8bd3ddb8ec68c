import NIOCore
import NIOPosix
import RegistryStore

/// The addresses of a name, or why there are none.
enum NameLookupResult: Sendable {
    case addresses([ServiceHost])
    case failed(ProbeOutcome)
}

/// Runs blocking name lookups on a thread pool, and shares the threads fairly between namespaces. Confined to one event
/// loop.
///
/// Probes of one namespace that need the same name share a lookup. Only running probes wait here, so the number of
/// probe slots limits the queue.
final class NameResolver {
    private struct Key: Hashable {
        let namespace: Namespace
        let name: String
    }

    private struct Lookup {
        let ticket: FairQueue<Namespace, Key>.Ticket
        var waiters: [ObjectIdentifier: (NameLookupResult) -> Void] = [:]
    }

    static let maxConcurrentLookups = 16

    /// Started by the first lookup, and shared by the process.
    private static let threads = {
        let pool = NIOThreadPool(numberOfThreads: maxConcurrentLookups)
        pool.start()
        return pool
    }()

    private let loop: any EventLoop
    private let lookUp: @Sendable (String) -> NameLookupResult
    private let queue = FairQueue<Namespace, Key>(slots: maxConcurrentLookups)
    private var lookups: [Key: Lookup] = [:]

    init(loop: any EventLoop, lookUp: @escaping @Sendable (String) -> NameLookupResult) {
        self.loop = loop
        self.lookUp = lookUp
    }

    /// Resolves `name` and calls `completion`, unless `cancel` is called first with the same arguments.
    func resolve(
        _ name: String, in namespace: Namespace, for waiter: ObjectIdentifier,
        completion: @escaping (NameLookupResult) -> Void
    ) {
        let key = Key(namespace: namespace, name: name)
        lookups[key, default: Lookup(ticket: queue.enqueue(key, in: namespace))].waiters[waiter] = completion
        startLookups()
    }

    func cancel(_ name: String, in namespace: Namespace, for waiter: ObjectIdentifier) {
        let key = Key(namespace: namespace, name: name)
        lookups[key]?.waiters[waiter] = nil
        // A lookup that has started cannot be interrupted, so it keeps its thread until it returns.
        guard let lookup = lookups[key], lookup.waiters.isEmpty, !lookup.ticket.isRunning else { return }
        queue.release(lookup.ticket)
        lookups[key] = nil
    }

    private func startLookups() {
        while let key = queue.startNext() {
            Self.threads.runIfActive(eventLoop: loop) { [lookUp] in lookUp(key.name) }
                .assumeIsolated().whenComplete { self.finish(key, (try? $0.get()) ?? .failed(.outOfResources)) }
        }
    }

    private func finish(_ key: Key, _ result: NameLookupResult) {
        guard let lookup = lookups.removeValue(forKey: key) else { return }
        queue.release(lookup.ticket)
        startLookups()
        for completion in lookup.waiters.values { completion(result) }
    }
}
