import Basics
import DNSWire
package import RegistryStore
package import Synchronization

/// The DNS server's index of the registry and the zone files. DNS threads read it without locks.
///
/// A composed response is cached at its name and copied out by readers inside an epoch (`Epochs`). `Resolver`
/// composes one on the first query after a change, taking the writers' lock only for short reads of the `ViewTree` and
/// to publish. New zones are built separately, so the lock is held only to swap the zone table.
@safe
package final class DNSView: RegistryObserver, Sendable {
    package let table: NameTable
    let epochs: Epochs
    let synthesizedNames: SynthesizedNames
    let scopeChanges = ScopeChanges()
    /// Nil without `--site`, and in a replica, because zone transfers carry no remote instances.
    let sites: PeerSites?
    let unavailableNames: UnavailableNames
    package let withheld: Mutex<WithheldInstances> = Mutex(WithheldInstances())
    package let domains: Domains
    /// The aliases for the name configured with `--local`.
    let localAliases: Set<[UInt8]>
    package let entryNames: EntryNames
    /// Notified after the zones, the hosts files or the configuration have changed.
    package let routeObservers = ChangeObservers()
    package let kubernetesServices = KubernetesServices()
    /// Lock-free access to the registered names.
    package let names: RegisteredNames
    /// Maps each domain to its tenant number. Nil if there are no client restrictions.
    private let guardedNames: FixedNames?
    /// The hash slots of `guardedNames`.
    let guarded: RawBlock?
    /// Names that exist regardless of registrations and zone files.
    let permanentNames: [[UInt8]]
    private let state: Mutex<ViewState>
    /// This and the following atomics mirror parts of `state` for lock-free readers.
    private let changes = Atomic<UInt64>(0)
    private let zonesAddress: Atomic<UInt>
    private let filled = Atomic<Bool>(true)
    /// The reasons why names may be missing although the registry has been loaded, as bits.
    let gaps = Atomic<UInt8>(0)
    /// `filled` and no `gaps`, so that the fast path needs only one load.
    private let complete = Atomic<Bool>(true)
    private let currentUntil = Atomic<Int64>(.max)
    /// Held while the zones are replaced.
    let parts: Mutex<Parts>
    private let current: Mutex<ViewConfiguration>
    /// The number of configuration changes. See `configurationCount`.
    private let configurations = Atomic<UInt64>(0)
    /// See `ViewTree.conflictBytes`.
    let conflictBytes = Atomic<Int>(0)
    private let dynamicRecordsExist = Atomic<Bool>(false)
    private let dynamicWildcardsExist = Atomic<Bool>(false)
    /// The slot in `epochs` that `withEpoch` uses, once it has been called.
    let spareReader = Mutex<Int?>(nil)
    package let clock: RegistryClock

    /// The inputs of the zone table, and the old tables that readers may still be using.
    struct Parts {
        /// The built-in zones, served unless a file has the same apex: the registry domains with SkyDNS's SOA, and
        /// `localhost`.
        var own: [ServedZone]
        var files: [ServedZone] = []
        var hosts: (any HostsLookup)?
        var authority = AuthoritySettings()
        var signing: (any ResponseSigner)?
        /// Replaced zone tables, each with the epoch in which it was retired.
        var retired: [(table: ZoneTable, epoch: UInt64)] = []
    }

    /// - Parameters:
    ///   - responseBytes: The memory limit for cached responses, in bytes.
    ///   - retainedNames: The limit on each tenant's reserved names without instances.
    ///   - isReplica: Whether the view shares its zones with another, which owns the responses cached in them.
    package init(
        configuration: ViewConfiguration, layout: KeyLayout, seed: UInt64 = .random(in: .min ... .max),
        responseBytes: Int = AnswerMemory.defaultLimit, retainedNames: Int = ReservedNames.maxRetained,
        clock: RegistryClock = .system, isReplica: Bool = false
    ) {
        self.clock = clock
        let memory = AnswerMemory(limit: responseBytes)
        let table = NameTable(seed: seed, answers: memory)
        synthesizedNames = SynthesizedNames(seed: seed, answers: memory)
        let sites: PeerSites? = isReplica ? nil : configuration.sites
        self.sites = sites
        unavailableNames = UnavailableNames(seed: seed, answers: memory)
        let domains = configuration.domains
        let others =
            configuration.localAliases + domains.enclosers + configuration.nameSchemes.flatMap(\.permanentNames)
        current = Mutex(configuration)
        self.domains = domains
        self.table = table
        permanentNames = others
        localAliases = Set(configuration.localAliases)
        entryNames = EntryNames(layout: layout, domains: domains)
        names = RegisteredNames(table: table, derivedNames: DerivedNames(domains: domains))
        epochs = Epochs()
        guardedNames = domains.isOpenToAll ? nil : Self.names(of: domains, table)
        unsafe guarded = guardedNames?.slots
        let own = configuration.builtInZones(domains, others: others, settings: AuthoritySettings(), table)
        parts = Mutex(Parts(own: own))
        let zones = ZoneTable(own, forwarding: configuration.forwarding, after: nil, names: table)
        zonesAddress = unsafe Atomic(zones.reader.block.address)
        state = Mutex(
            ViewState(
                names: entryNames, zones: zones,
                tree: ViewTree(
                    entryNames: entryNames, table: table, epochs: epochs, scopeChanges: scopeChanges,
                    defaults: configuration.defaults, retainedNames: retainedNames),
                unavailable: isReplica
                    ? nil : UnavailableNames.Index(unavailableNames, departedNames: max(1, retainedNames / 8)),
                absent: AbsentInstances(maxBytes: responseBytes / 4), localities: configuration.localities,
                sites: sites, readsHealth: configuration.nameSchemes.contains(where: \.readsHealth), clock: clock))
        for domain in configuration.providedDomains where !isReplica { domain.attach(to: self) }
    }

    // SAFETY: every engine retains the view.
    deinit { unsafe scopeChanges.free() }

    private static func names(of domains: Domains, _ table: NameTable) -> FixedNames {
        var builder = FixedNames.Builder(table: table, expected: domains.all.count)
        for domain in domains.all { _ = builder.add(domain.name[...], number: UInt32(domain.tenant)) }
        return builder.finish()
    }

    // MARK: Writing

    /// The number of in-place updates applied per acquisition of the lock.
    private static let replacementsPerLock = 10
    private static let maxPrecomputedNames: Int = 20_000

    package func registryDidChange(_ batch: ChangeBatch) { apply(withheld.withLock { $0.translate(batch) }) }

    func apply(_ batch: ChangeBatch) {
        if batch.isLong, batch.onlyRemoves { return postpone(removals: batch.changes) }
        // Computing all names of a large batch up front would use too much memory.
        guard batch.changes.count < ViewState.longCount,
            batch.changes[...].cuts(names: Self.maxPrecomputedNames).isEmpty
        else {
            return state.withLock { if $0.apply(batch.changes[...]) { noteChange(&$0) } }
        }
        let changes = batch.changes.map { NamedChange($0, entryNames) }
        // Apply a batch that adds or removes names atomically, so that a replaced registration is never seen as
        // missing. In-place updates are applied in parts to let readers take the lock. Readers may then briefly see a
        // mix of old and new data, as they would through a cache.
        let changesPerLock = changes.allSatisfy(\.isInPlace) ? Self.replacementsPerLock : changes.count
        var rest = changes[...]
        while !rest.isEmpty {
            let part = rest.prefix(changesPerLock)
            rest = rest.dropFirst(changesPerLock)
            state.withLock { if $0.apply(part) { noteChange(&$0) } }
        }
    }

    /// Leaves a long batch of removals to `finishLongBatch`. Policies, failing instances and dynamic records are
    /// indexed by key, so they are removed now, before the key can be written again.
    private func postpone(removals: [Change]) {
        let span = removals.span
        guard span.indices.contains(where: { span[$0].isIndexedByKey }) else {
            return state.withLock { $0.postpone(removals) }
        }
        var removals = removals
        let firstUrgent = removals.partition(by: \.isIndexedByKey)
        for start in stride(from: firstUrgent, to: removals.count, by: ViewState.removalsPerLock) {
            let part = removals[start...].prefix(ViewState.removalsPerLock)
            state.withLock { if $0.apply(part) { noteChange(&$0) } }
        }
        state.withLock { $0.postpone(Array(removals[..<firstUrgent])) }
    }

    package func registryDidRestamp(_ changes: [Change]) {
        registryDidChange(ChangeBatch(revision: 0, changes: changes))
    }

    /// Applies the removals that `registryDidChange` postponed, releasing the lock between parts.
    package func finishLongBatch() {
        while state.withLock({ state in
            guard let isVisible = state.removeSome() else { return false }
            if isVisible { noteChange(&state) }
            return true
        }) {}
    }

    /// Counts a change that is visible in the DNS.
    ///
    /// - Parameter scopes: The scopes that it affects, apart from those that the tree has invalidated.
    private func noteChange(_ state: inout ViewState, in scopes: [ChangeScope] = []) {
        state.changes &+= 1
        scopeChanges.invalidate(.anyChange, by: state.changes)
        for scope in scopes { scopeChanges.invalidate(scope, by: state.changes) }
        dynamicRecordsExist.store(!state.tree.dynamic.isEmpty, ordering: .releasing)
        dynamicWildcardsExist.store(state.tree.dynamic.wildcardCount > 0, ordering: .releasing)
        conflictBytes.store(state.tree.conflictBytes, ordering: .relaxed)
        changes.store(state.changes, ordering: .releasing)
    }

    /// Invalidates the responses that depend on `scopes`, after a change outside the registry.
    func invalidate(_ scopes: [ChangeScope]) { state.withLock { noteChange(&$0, in: scopes) } }

    /// Replaces the zones from files without affecting registrations. If several have the same apex, the first is
    /// served.
    package func setZones(_ zones: [ServedZone]) { changeRoutes(rebuilding: false) { $0.files = zones } }

    /// Replaces the names from hosts files. It invalidates all cached responses, because an alias can lead to any name.
    package func setHosts(_ hosts: (any HostsLookup)?) { changeRoutes(rebuilding: true) { $0.hosts = hosts } }

    /// Replaces the signed zones and their keys, and invalidates all cached responses.
    package func setSigning(_ signing: any ResponseSigner) { changeRoutes(rebuilding: true) { $0.signing = signing } }

    private func changeRoutes(rebuilding: Bool, _ change: (inout Parts) -> Void) {
        parts.withLock { parts in
            change(&parts)
            serve(&parts, rebuilding: rebuilding)
        }
        routeObservers.notify()
        releaseZones()
    }

    /// Applies the settings that `ViewConfiguration.take` allows to change, and invalidates all cached responses.
    package func use(_ configuration: ViewConfiguration) {
        parts.withLock { parts in
            // Update the configuration before the zones. A resolver reads the zones first and publishes only if they
            // are still current.
            let now = current.withLock { current in
                current.take(configuration)
                return current
            }
            domains.use(configuration)
            parts.own = now.builtInZones(domains, others: permanentNames, settings: parts.authority, table)
            serve(&parts, rebuilding: true)
            configurations.add(1, ordering: .releasing)
        }
        routeObservers.notify()
        releaseZones()
    }

    /// Changes the SOA and NS settings. Only a change of the SOA overrides can do without `rebuilding`.
    package func changeAuthority(rebuilding: Bool, _ change: (inout AuthoritySettings) -> Void) {
        parts.withLock { parts in
            change(&parts.authority)
            if rebuilding {
                parts.own = configuration.builtInZones(
                    domains, others: permanentNames, settings: parts.authority, table)
            }
            serve(&parts, rebuilding: rebuilding, scope: rebuilding ? .configuration : .serials)
        }
        releaseZones()
    }

    /// Builds a zone table from `parts`, publishes it and retires the previous one.
    ///
    /// - Parameter isNew: Whether to also invalidate the responses of unchanged zones.
    private func serve(_ parts: inout Parts, rebuilding isNew: Bool, scope: ChangeScope = .configuration) {
        let configuration: ViewConfiguration = configuration
        var apexes: Set<[UInt8]> = []
        var served = parts.files.filter { apexes.insert($0.authority.apex).inserted }
        served.insert(contentsOf: parts.own.filter { !apexes.contains($0.authority.apex) }, at: 0)
        // The table cannot change meanwhile, because replacing it requires the `parts` lock.
        let next = ZoneTable(
            served, hosts: parts.hosts, forwarding: configuration.forwarding, signing: parts.signing,
            authority: parts.authority, after: state.withLock { $0.zones }, names: table, rebuilding: isNew)
        let previous = state.withLock { state in
            let previous = state.zones
            state.zones = next
            state.tree.defaults = configuration.defaults
            if state.localities !== configuration.localities { state.tree.largeSets.removeAll() }
            state.localities = configuration.localities
            unsafe zonesAddress.store(next.reader.block.address, ordering: .sequentiallyConsistent)
            noteChange(&state, in: [scope])
            return previous
        }
        parts.retired.append((previous, epochs.current))
    }

    /// Releases the retired zone tables that no reader can see any more.
    private func releaseZones() {
        let released = parts.withLock { parts in
            guard !parts.retired.isEmpty else { return [ZoneTable]() }
            // Advancing the epoch requires the view's lock.
            let oldest = state.withLock { _ in epochs.advance() }
            defer { parts.retired.removeAll { $0.epoch < oldest } }
            return parts.retired.filter { $0.epoch < oldest }.map(\.table)
        }
        // Freeing a large zone is slow, so do it outside the lock.
        withExtendedLifetime(released) {}
    }

    /// Declares the registry current until the given time, in monotonic milliseconds. The default is forever.
    /// Thread-safe.
    ///
    /// The component that keeps the registry in sync calls this repeatedly. After the deadline, registry domains get
    /// SERVFAIL, so that a process that was paused does not serve instances that have since expired.
    package func markCurrent(until: Int64) { currentUntil.store(until, ordering: .relaxed) }

    /// Reserves the names of the instances that were removed during the last hour, for the rest of that hour, and
    /// counts the recent expiries for min-local. Call this before the view observes the registry.
    package func restoreReservations(from registry: Registry) {
        for (entry, time, kind) in registry.removals(since: clock.monotonicMilliseconds() - ReservedNames.retention) {
            if time > clock.monotonicMilliseconds() - AbsentInstances.retention {
                state.withLock { $0.restoreRemoval(of: entry, kind: kind, at: time) }
            }
            for reservation in entryNames.reservations(of: entry) {
                state.withLock { state in
                    _ = state.tree.reserved.hold(reservation)
                    _ = state.tree.reserved.release(reservation, now: { time })
                }
            }
        }
    }

    /// Reserves or releases the names of a Kubernetes service in the default namespace. A service without ready pods
    /// has no instances that would reserve them. Calls for one service must alternate.
    package func setKubernetesService(_ service: String, namespace: String, exists: Bool) {
        kubernetesServices.set(service, namespace: namespace, exists: exists)
        let names = entryNames.reservations(
            ofService: service, kubernetesNamespace: namespace, tenant: Domains.defaultTenant)
        state.withLock { state in
            state.tree.upcomingChange = state.changes &+ 1
            let isVisible = state.updateReservations(holding: exists ? names : [], releasing: exists ? [] : names)
            if isVisible { noteChange(&state) }
        }
    }

    /// Releases the reserved names that have expired by `now`, in monotonic milliseconds.
    func expireReservations(now: Int64) {
        while state.withLock({ state in
            guard let isVisible = state.expireSomeReservations(now: now) else { return false }
            if isVisible { noteChange(&state) }
            return true
        }) {}
    }

    /// The names that are reserved without instances, and how many were released early because of the limit.
    package var retainedNames: (count: Int, evictions: Int) {
        state.withLock { ($0.tree.reserved.retainedCount, $0.tree.reserved.evictions) }
    }

    /// The names of removed services that have a short negative TTL, and how many services lost it to the limit.
    package var departedNames: (count: Int, evictions: Int) {
        state.withLock { ($0.unavailable?.departed.nameCount ?? 0, $0.unavailable?.departed.evictions ?? 0) }
    }

    /// Expires reserved names, and frees responses and zones that no reader can see. The server calls it every second.
    package func reclaim() {
        expireReservations(now: clock.monotonicMilliseconds())
        state.withLock { $0.tree.reclaim() }
        releaseZones()
    }

    /// Reads the state under the lock. `body` must be quick.
    package func read<Result: Sendable>(_ body: (borrowing ViewState) -> Result) -> Result {
        state.withLock { body($0) }
    }

    /// The same, but returns nil if the lock is busy and the caller may not wait.
    func read<Result: Sendable>(mayWait: Bool, _ body: (borrowing ViewState) -> Result) -> Result? {
        state.withLock(mayWait: mayWait) { body($0) }
    }

    /// Like `read`, for a caller that also needs the reads of `ViewTree+Reads`.
    func inspect<Result: Sendable>(_ body: (inout ViewState) -> Result) -> Result {
        state.withLock { state in
            state.tree.steps = 0
            return body(&state)
        }
    }

    /// The numbers of names in the tree, retired blocks, and members in `MemberCache` and `LargeSets`.
    package var counts: (names: Int, retired: Int, known: Int) {
        read { ($0.tree.nameCount, $0.tree.retired.count, $0.tree.memberCache.count + $0.tree.largeSets.memberCount) }
    }

    /// The numbers of services that have a routing policy and that are failing open.
    package var policyCounts: (policies: Int, failingOpen: Int) {
        state.withLock { ($0.tree.policies.count, $0.failing.openCount) }
    }

    /// The number of dynamic records in the view.
    package var dynamicRecordCount: Int { read { $0.tree.dynamic.recordCount } }

    /// The size of the cached responses in bytes, and the number evicted.
    package var answerMemory: (bytes: Int, dropped: Int) { (table.answers.usedBytes, table.answers.droppedCount) }

    /// Sets whether the registry has been loaded. Until then, registry domains get SERVFAIL instead of a wrong
    /// NXDOMAIN.
    package func setHasContent(_ hasContent: Bool) {
        state.withLock {
            if exchange(&$0.hasContent, with: hasContent) != hasContent { noteChange(&$0, in: [.configuration]) }
        }
        filled.store(hasContent, ordering: .releasing)
        updateComplete()
    }

    func updateComplete() {
        state.withLock { _ in complete.store(isFilled && !awaitsSource && !lacksEntries, ordering: .releasing) }
    }

    var hasDynamicRecords: Bool { dynamicRecordsExist.load(ordering: .acquiring) }

    @inline(__always)
    package var hasDynamicWildcards: Bool { dynamicWildcardsExist.load(ordering: .acquiring) }

    /// Whether a name that is missing from the view is known not to exist.
    @inline(__always)
    var isComplete: Bool { complete.load(ordering: .acquiring) }

    // MARK: Reading

    /// The current configuration.
    package var configuration: ViewConfiguration { current.withLock { $0 } }

    /// A version number that changes with `configuration`.
    @inline(__always)
    package var configurationCount: UInt64 { configurations.load(ordering: .acquiring) }

    /// The number of changes that were visible in the DNS.
    @inline(__always)
    var changeCount: UInt64 { changes.load(ordering: .acquiring) }

    /// Whether the registry is known to be current. See `markCurrent(until:)`.
    @inline(__always)
    package func isRegistryCurrent(now: Int64) -> Bool { now <= currentUntil.load(ordering: .relaxed) }

    /// Whether the registry has been loaded.
    @inline(__always)
    package var isFilled: Bool { filled.load(ordering: .acquiring) }

    /// The current zones.
    ///
    /// SAFETY: the caller must already be inside an epoch, which keeps the table alive.
    @inline(__always)
    var zones: ZoneReader {
        unsafe ZoneReader(block: RawBlock(allocatedAt: zonesAddress.load(ordering: .sequentiallyConsistent)))
    }

    /// A snapshot of the view at the start of a lookup.
    package struct Base: Sendable {
        package let zones: ZoneTable
        package let hasContent: Bool
        /// The view's change count.
        let changes: UInt64
        let hasPolicies: Bool
    }

    package var base: Base {
        state.withLock {
            Base(
                zones: $0.zones, hasContent: $0.hasContent, changes: $0.changes, hasPolicies: !$0.tree.policies.isEmpty)
        }
    }

    /// Reads the tree under the lock. This blocks writers, so `body` should use only the limited operations in
    /// `ViewTree+Reads`.
    package func readTree<Result: Sendable>(_ body: (inout ViewTree) -> Result) -> Result {
        state.withLock { state in
            state.tree.steps = 0
            defer { state.maxReadSteps = max(state.maxReadSteps, state.tree.steps) }
            return body(&state.tree)
        }
    }

    /// The largest number of names visited by one tree read, for tests.
    var maxReadSteps: Int { state.withLock { $0.maxReadSteps } }

    /// Returns the instances with an address. `isWhole` is false if they are only a sample.
    package func entries(at address: ServiceHost) -> (entries: [Entry], isWhole: Bool) {
        state.withLock { $0.entries(at: address) }
    }

    /// Publishes a response. See `ViewState.publish`.
    ///
    /// A name in a hosts file never has a cached response, so the hot path need not search the hosts files on a hit.
    func publish(_ answer: AnswerBlock, _ lookup: Lookup, at location: NameLocation, _ base: Base) -> Bool {
        guard base.zones.hosts?.contains(lookup.queryName) != true else { return false }
        return state.withLock { $0.publish(answer, lookup, at: location, base, synthesizedNames) }
    }

    /// Caches NXDOMAIN for a name of a provided domain and all below it. Its stamp is checked whenever it is read.
    func publish(denial: AnswerBlock, at name: [UInt8]) -> Bool {
        state.withLock { synthesizedNames.publish(denial, at: name, of: .provided, &$0) }
    }
}
