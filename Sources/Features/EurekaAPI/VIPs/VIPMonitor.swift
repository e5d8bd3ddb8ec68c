import JSON
import Metrics
import RegistryStore
import ServerRuntime
import ServiceLifecycle
import Synchronization

/// Removes a VIP address from the instances of a scoped token when the service that it belongs to returns.
///
/// Java clients resolve VIP addresses from their copy of the full list, so the instances themselves must change. The
/// owner can return through any API and on any node, so this follows the store.
final class VIPMonitor: RegistryObserver, Service, ServerPart {
    private struct Work {
        /// The instances and claims that have been written.
        var entries: [Entry] = []
        var needsFullScan = false
    }

    private static let retryDelay: Duration = .seconds(1)

    private let directory: VIPDirectory
    private let writer: any RegistryWriter
    private let maxEntries: Int
    private let fullScans = Atomic<Int>(0)
    private let work = Mutex(Work())
    /// While this is false, instances are not queued.
    private let hasSeenClaims = Atomic(false)
    private let signals: AsyncStream<Void>
    private let wake: AsyncStream<Void>.Continuation

    /// - Parameter maxEntries: The most entries that wait. Beyond it, all claims are checked instead.
    init(_ directory: VIPDirectory, writer: any RegistryWriter, maxEntries: Int = 4_096) {
        self.maxEntries = maxEntries
        self.directory = directory
        self.writer = writer
        (signals, wake) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        directory.registry.addObserver(self)
        requestFullScan()
    }

    var readsContent: Bool { false }

    func registryDidChange(_ batch: ChangeBatch) {
        if batch.restarts { requestFullScan() }
        for change in batch.changes where change.contentChanged {
            guard let entry = change.current ?? change.previous else { continue }
            if entry.isVisibleInstance {
                guard change.current != nil, hasSeenClaims.load(ordering: .relaxed) else { continue }
            } else {
                guard entry.key.starts(with: VIPClaim.recordPrefix), entry.namespace.kind == .health else { continue }
                hasSeenClaims.store(true, ordering: .relaxed)
            }
            work.withLock {
                if $0.entries.count < maxEntries { $0.entries.append(entry) } else { $0.needsFullScan = true }
            }
            wake.yield()
        }
    }

    private func requestFullScan() {
        work.withLock { $0.needsFullScan = true }
        wake.yield()
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            for await _ in self.signals where await !self.step() {
                guard (try? await Task.sleep(for: Self.retryDelay)) != nil else { return }
                self.requestFullScan()
            }
        }
    }

    /// Checks the addresses of the queued entries. Returns false if a write failed.
    func step() async -> Bool {
        let work: Work = work.withLock { exchange(&$0, with: Work()) }
        var addresses: [Namespace: Set<String>] = [:]
        for entry in work.needsFullScan ? allClaims() : work.entries {
            let names: Set<String> = EurekaView(entry)?.uppercaseVIPs ?? VIPClaim(entry).map { [$0.address] } ?? []
            addresses[entry.namespace.with(.registrations), default: []].formUnion(names)
        }
        var hasSucceeded = true
        for (tenant, addresses) in addresses {
            for (entry, foreign) in directory.intruders(at: addresses, in: tenant) {
                guard let amendment = Self.amend(entry, removing: foreign) else { continue }
                if (try? await writer.apply([amendment])) == nil { hasSucceeded = false }
            }
        }
        return hasSucceeded
    }

    func metrics() -> [MetricFamily] {
        let help = "Times all VIP claims were checked: at startup, after a failed write, or after too many changes."
        return [.counter("regdns_eureka_vip_scans_total", help, fullScans.load(ordering: .relaxed))]
    }

    private func allClaims() -> [Entry] {
        fullScans.add(1, ordering: .relaxed)
        let (registry, keys) = (directory.registry, KeyRange(prefix: VIPClaim.recordPrefix))
        let claims: [Entry] = registry.namespaces().filter { $0.kind == .health }.flatMap {
            registry.range(namespace: $0, lower: keys.lower, upper: keys.upper).entries
        }
        if !claims.isEmpty { hasSeenClaims.store(true, ordering: .relaxed) }
        return claims
    }

    /// Returns the write that removes uppercase addresses from an instance of a Eureka client.
    private static func amend(_ entry: Entry, removing addresses: Set<String>) -> Intent? {
        guard var registration = entry.registration, let instance = registration.instance,
            instance.origin == EurekaInstance.origin, entry.storedValue == nil
        else { return nil }
        var fields = InstanceFields(pairs: instance.apiFields)
        for name in [InstanceFields.Name.vipAddress, .secureVipAddress] where fields[name] != nil {
            let others = fields.text(name).split(separator: ",").filter { !addresses.contains($0.uppercased()) }
            fields[name] = others.isEmpty ? nil : .string(others.joined(separator: ","))
        }
        registration.instance?.apiFields = fields.pairs
        registration.instance?.recordChange()
        return .amend(entry, to: .registration(registration))
    }
}
