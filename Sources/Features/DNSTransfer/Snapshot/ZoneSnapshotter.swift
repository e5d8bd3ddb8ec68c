import DNSServer
import DNSWire
import Dispatch
import RegistryStore
import Synchronization

/// Provides snapshots of the zones that can be transferred, and brings them up to date on request.
///
/// It applies the registry's changes to a private copy of the view (`SnapshotBuilder`). A snapshot therefore shows the
/// state between two transactions, and building one blocks neither queries nor writers.
final class ZoneSnapshotter: Sendable {
    /// The result of `refresh`.
    struct Update: Sendable {
        /// The snapshots by apex.
        var zones: [OwnerName: ZoneSnapshot] = [:]
        /// The zones in `zones` that are new, or whose records or SOA differ from the previous update.
        var changed: Set<OwnerName> = []
        /// The zones that have no snapshot for now, because their file or a source has not been loaded.
        var unavailable: Set<OwnerName> = []
        /// The aliases that this update did not follow, because their zone reached the limit on that work.
        var skippedAliases = 0
    }

    /// The default limit on the records that registrations add to one RRset. By default, BIND rejects a zone that has
    /// a larger RRset.
    static let defaultMaxRRsetSize = 100
    /// The valid values of that limit.
    static let maxRRsetSizes = 1...4_000

    /// Yields when `refresh` may find a change, and once a second for the changes that have no event, such as the end
    /// of loading. Elements are coalesced, and there must be only one consumer.
    let changes: AsyncStream<Void>
    private let signal: AsyncStream<Void>.Continuation
    private let ticker: Task<Void, Never>
    private let view: DNSView
    /// Building a large zone takes seconds, which must not occupy a thread of a shared pool.
    private let queue = DispatchQueue(label: "zone-snapshots")
    /// Nil after `stop`.
    private let builder: Mutex<SnapshotBuilder?>
    private let maxRRsetSize: Atomic<Int>
    private let isStopped = Mutex(false)

    /// Gives every domain NS records. The first `refresh` starts following the registry.
    convenience init(server: DNSServerService, maxRRsetSize: Int = defaultMaxRRsetSize) {
        self.init(
            view: server.view, registry: server.registry, stubs: server.stubs, clock: server.clock,
            maxRRsetSize: maxRRsetSize)
    }

    init(view: DNSView, registry: Registry, stubs: StubMatcher?, clock: RegistryClock, maxRRsetSize: Int) {
        let (changes, signal) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.changes = changes
        self.signal = signal
        self.view = view
        self.maxRRsetSize = Atomic(maxRRsetSize)
        builder = Mutex(SnapshotBuilder(view: view, registry: registry, stubs: stubs, clock: clock) { signal.yield() })
        view.changeAuthority(rebuilding: true) { $0.allowsTransfers = true }
        view.routeObservers.add { signal.yield() }
        ticker = Task {
            repeat { signal.yield() } while (try? await Task.sleep(for: .seconds(1))) != nil
        }
    }

    deinit { ticker.cancel() }

    /// Removes the SOA overrides, ends `changes`, and frees the snapshots in the background.
    func stop() {
        isStopped.withLock { isStopped in
            guard !isStopped else { return }
            isStopped = true
            view.changeAuthority(rebuilding: true) { ($0.allowsTransfers, $0.soaOverrides) = (false, [:]) }
        }
        ticker.cancel()
        signal.finish()
        queue.async { self.builder.withLock { $0 = nil } }
    }

    /// Changes the limit on the records that registrations add to one RRset. It is clamped to `maxRRsetSizes`.
    func setMaxRRsetSize(_ count: Int) {
        maxRRsetSize.store(count, ordering: .relaxed)
        signal.yield()
    }

    /// Returns snapshots that include every change made before the call. The work is done in the background, and is
    /// proportional to the changes since the previous call.
    ///
    /// - Returns: Nil while the registry is incomplete or may be out of date, and after `stop`.
    func refresh() async -> Update? {
        await withCheckedContinuation { continuation in
            queue.async { continuation.resume(returning: self.refreshNow()) }
        }
    }

    /// Like `refresh`, but blocks the calling thread.
    func refreshNow() -> Update? {
        guard !isStopped.withLock({ $0 }) else { return nil }
        let range = Self.maxRRsetSizes
        let limit = min(max(maxRRsetSize.load(ordering: .relaxed), range.lowerBound), range.upperBound)
        return builder.withLock { $0?.refresh(maxRRsetSize: limit) }
    }

    /// Sets the serials and timers of the SOA records in all responses. Zones that are not listed, and pre-signed
    /// zones, use their own.
    func setSOAOverrides(_ overrides: [OwnerName: SOAOverride]) {
        let byWire = Dictionary(uniqueKeysWithValues: overrides.map { ($0.key.wire, $0.value) })
        isStopped.withLock { isStopped in
            guard !isStopped, view.base.zones.authoritySettings.soaOverrides != byWire else { return }
            view.changeAuthority(rebuilding: false) { $0.soaOverrides = byWire }
        }
    }

    /// Whether a name is the apex of a zone that can be transferred, even if it has no snapshot yet.
    func isTransferable(_ apex: OwnerName) -> Bool {
        let zones = view.base.zones
        guard let zone = zones.zone(containing: apex.wire, view.table) else { return false }
        return zone.authority.apex == apex.wire && zone.isTransferable
    }

    /// The transferable zones that are signed online. Their snapshots have no signatures.
    var zonesSignedOnline: [OwnerName] {
        let zones = view.base.zones
        return zones.zones.compactMap(\.self).filter { $0.isTransferable && zones.signing?.signsOnline($0) == true }
            .compactMap { try? OwnerName(wire: $0.authority.apex) }
    }

    /// Whether `--namespace-clients` lets a client query a zone.
    func allows(_ client: IPAddress, toQuery apex: OwnerName) -> Bool {
        view.domains.owner(of: apex.wire).map { view.domains.clients.allow(client, $0) } ?? true
    }
}

extension ServedZone {
    /// False for `localhost`, and for a domain whose names are all synthesized.
    var isTransferable: Bool { authority.scheme == nil && authority.apex != Localhost.name }
}
