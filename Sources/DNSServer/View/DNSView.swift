package import DNSWire
package import RegistryStore
import Synchronization

/// What the DNS answers from: built from the registry's changes and zone files, read by the DNS threads without locks.
///
/// A composed answer is published at its name and copied out by readers inside an epoch. Only a name that nobody asked
/// for since it changed is composed (`Resolver`). The lock that changes take is held meanwhile for short looks into the
/// tree, and to publish. Zones are made beside the ones that are served: it is held to swap the table of all zones,
/// however many records they have.
@safe
package final class DNSView: RegistryObserver, Sendable {
    let table: NameTable
    let epochs: Epochs
    let askedNames: AskedNames
    let domains: Domains
    /// Names that stand for the configured one (`--local`).
    let localAliases: Set<[UInt8]>
    let entryNames: EntryNames
    /// The names of registrations, for readers.
    let names: RegisteredNames
    /// The domains, with their tenants as numbers, when not everybody may ask for all of them.
    private let guardedNames: FixedNames?
    /// Their slots.
    let guarded: RawBlock?
    /// Names of zones that exist whatever is registered, and whatever files say.
    private let standingNames: [[UInt8]]
    private let state: Mutex<ViewState>
    /// Copies of the state's, for readers.
    private let changes = Atomic<UInt64>(0)
    private let zonesAddress: Atomic<UInt>
    private let filled = Atomic<Bool>(true)
    private let sourcePending = Atomic<Bool>(false)
    /// `filled` and not `sourcePending`, so that the fast path needs only one load.
    private let complete = Atomic<Bool>(true)
    private let vouchedUntil = Atomic<Int64>(.max)
    /// Held by whoever replaces the zones.
    private let parts: Mutex<Parts>
    private let current: Mutex<ViewConfiguration>
    private let configurations = Atomic<UInt64>(0)
    private let clock: RegistryClock

    private struct Parts {
        /// Served when no file has them: the domains of the registrations, with SkyDNS's SOA, and `localhost`.
        var own: [ServedZone]
        var files: [ServedZone] = []
        /// Tables that are not served any more, with the epoch in which they went.
        var retired: [(table: ZoneTable, epoch: UInt64)] = []
    }

    /// - Parameter answerOctets: how much memory composed answers may take.
    package init(
        configuration: ViewConfiguration, layout: KeyLayout, seed: UInt64 = .random(in: .min ... .max),
        answerOctets: Int = AnswerMemory.usual, clock: RegistryClock = .system
    ) {
        self.clock = clock
        let memory = AnswerMemory(most: answerOctets)
        let table = NameTable(seed: seed, answers: memory)
        askedNames = AskedNames(seed: seed, answers: memory)
        let domains = configuration.domains
        let others = configuration.localAliases + domains.enclosers + (configuration.consul?.branches ?? [])
        current = Mutex(configuration)
        self.domains = domains
        self.table = table
        standingNames = others
        localAliases = Set(configuration.localAliases)
        entryNames = EntryNames(layout: layout, domains: domains)
        names = RegisteredNames(table: table, made: MadeNames(domains: domains))
        epochs = Epochs()
        guardedNames = domains.isOpenToAll ? nil : Self.names(of: domains, table)
        unsafe guarded = guardedNames?.slots
        let own = Self.ownZones(configuration, domains, others: others, table)
        parts = Mutex(Parts(own: own))
        let zones = ZoneTable(own, after: nil, names: table)
        zonesAddress = unsafe Atomic(zones.reader.block.address)
        state = Mutex(
            ViewState(
                names: entryNames, zones: zones,
                tree: ViewTree(
                    entryNames: entryNames, table: table, epochs: epochs, defaults: configuration.defaults),
                clock: clock))
    }

    private static func ownZones(
        _ configuration: ViewConfiguration, _ domains: Domains, others: [[UInt8]], _ table: NameTable
    ) -> [ServedZone] {
        domains.all.map { ServedZone(configuration.authority(of: $0.name), others: others, table: table) }
            + (domains.isDomain(Localhost.name) ? [] : [Localhost.zone(table)])
    }

    private static func names(of domains: Domains, _ table: NameTable) -> FixedNames {
        var builder = FixedNames.Builder(table: table, expected: domains.all.count)
        for domain in domains.all { _ = builder.add(domain.name[...], number: UInt32(domain.tenant)) }
        return builder.finish()
    }

    // MARK: the writers

    private static let replacedAtOnce = 10

    package func registryDidChange(_ batch: ChangeBatch) {
        if batch.isLong, batch.onlyRemoves { return state.withLock { $0.postpone(batch.changes) } }
        // Of very many the names would take much memory at once.
        guard batch.changes.count < ViewState.longCount else {
            return state.withLock { if $0.apply(batch.changes[...]) { noteChange(&$0) } }
        }
        let changes = batch.changes.map { NamedChange($0, entryNames) }
        // Nobody may see a registration gone that another one replaces in the same batch. Where nothing goes or comes,
        // readers get the lock in between. For that moment some names say what is new and others what was before, as
        // when a client has cached a part of them.
        let atOnce = changes.allSatisfy(\.isInPlace) ? Self.replacedAtOnce : changes.count
        var rest = changes[...]
        while !rest.isEmpty {
            let part = rest.prefix(atOnce)
            rest = rest.dropFirst(atOnce)
            state.withLock { if $0.apply(part) { noteChange(&$0) } }
        }
    }

    package func registryDidRestamp(_ changes: [Change]) {
        registryDidChange(ChangeBatch(revision: 0, changes: changes))
    }

    package func finishLongBatch() {
        while state.withLock({ state in
            guard let isVisible = state.removeSome() else { return false }
            if isVisible { noteChange(&state) }
            return true
        }) {}
    }

    private func noteChange(_ state: inout ViewState) {
        state.changes &+= 1
        changes.store(state.changes, ordering: .releasing)
    }

    /// A zone as it will be served, from what its file has. Takes as long as the file is large, and holds up nobody.
    package func prepare(_ zone: Zone) -> ServedZone {
        let soa = zone.soa
        let authority = ServedZone.Authority(
            apex: zone.origin.wire, mname: soa.mname, rname: soa.rname, serial: soa.serial,
            timers: (soa.refresh, soa.retry, soa.expire, soa.minimum), ttl: soa.ttl,
            negativeTTL: min(soa.ttl, soa.minimum), isDomain: domains.isDomain(zone.origin.wire),
            isConsul: zone.origin.wire == configuration.consul?.name.wire)
        return ServedZone(authority, zone.rrsets, others: standingNames, table: table)
    }

    /// A zone whose file cannot be read: names of registrations are answered, all others SERVFAIL.
    package func prepareUnknown(_ apex: OwnerName) -> ServedZone {
        let authority = ServedZone.Authority(
            apex: apex.wire, mname: apex.wire, rname: apex.wire, serial: 0, timers: (0, 0, 0, 0), ttl: 0,
            negativeTTL: 0, isDomain: domains.isDomain(apex.wire), isKnown: false)
        return ServedZone(authority, others: standingNames, table: table)
    }

    /// Replaces the zone files; registrations stay. Of zones with one apex the first is served.
    package func setZones(_ zones: [ServedZone]) {
        parts.withLock { parts in
            parts.files = zones
            serve(&parts)
        }
        releaseZones()
    }

    /// Answers by another configuration from now on, as far as `ViewConfiguration.take` says. What was composed before
    /// is not served any more.
    package func use(_ configuration: ViewConfiguration) {
        parts.withLock { parts in
            // Before the zones: who composes takes the zones first, and publishes only as long as they are served.
            let now = current.withLock { current in
                current.take(configuration)
                return current
            }
            domains.use(configuration)
            parts.own = Self.ownZones(now, domains, others: standingNames, table)
            serve(&parts, anew: true)
            configurations.add(1, ordering: .releasing)
        }
        releaseZones()
    }

    /// - Parameter isNew: whether answers from zones that are as they were have to be composed again.
    private func serve(_ parts: inout Parts, anew isNew: Bool = false) {
        var apexes: Set<[UInt8]> = []
        var served = parts.files.filter { apexes.insert($0.authority.apex).inserted }
        served.insert(contentsOf: parts.own.filter { !apexes.contains($0.authority.apex) }, at: 0)
        // Whoever replaces zones holds the lock of the parts, so the table does not change meanwhile.
        let next = ZoneTable(served, after: state.withLock { $0.zones }, names: table, anew: isNew)
        let defaults = configuration.defaults
        let previous = state.withLock { state in
            let previous = state.zones
            state.zones = next
            state.tree.defaults = defaults
            unsafe zonesAddress.store(next.reader.block.address, ordering: .sequentiallyConsistent)
            noteChange(&state)
            return previous
        }
        parts.retired.append((previous, epochs.current))
    }

    /// Gives up tables that no reader can see any more.
    private func releaseZones() {
        let released = parts.withLock { parts in
            guard !parts.retired.isEmpty else { return [ZoneTable]() }
            // Epochs have one writer at a time: who holds the view's lock.
            let least = state.withLock { _ in epochs.advance() }
            defer { parts.retired.removeAll { $0.epoch < least } }
            return parts.retired.filter { $0.epoch < least }.map(\.table)
        }
        // Zones of many names take their time to be freed: here, outside of the lock.
        withExtendedLifetime(released) {}
    }

    /// Why a zone and registrations cannot stand together, if so: a CNAME beside registered data of its name.
    package func conflict(of zone: ServedZone) -> OwnerName? {
        let aliases = zone.aliases
        for start in stride(from: 0, to: aliases.count, by: Self.namesAtOnce) {
            let part = aliases[start..<min(start + Self.namesAtOnce, aliases.count)]
            let found = state.withLock { state in
                part.first { name in state.tree.bearer(of: name).map { !state.tree[$0].leaf.isEmpty } ?? false }
            }
            if let found { return try? OwnerName(wire: found) }
        }
        return nil
    }

    /// Names that are looked up under one hold of the lock.
    private static let namesAtOnce = 256

    /// Says until when what the registry holds may be answered, in monotonic milliseconds: whoever keeps it like that
    /// of the other nodes says so again and again. After that its domain is answered SERVFAIL, so that a process that
    /// stood still does not answer what has ended meanwhile. For ever by default. From any thread.
    package func vouch(until: Int64) { vouchedUntil.store(until, ordering: .relaxed) }

    /// Reserves the names of the instances that were removed during the last hour, for the rest of that hour. Call this
    /// before the view observes the registry.
    func restoreReservations(from registry: Registry) {
        for (entry, time) in registry.removals(since: clock.monotonicMilliseconds() - ReservedNames.retention) {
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

    /// Expires reserved names, and frees responses and zones that no reader can see. The server calls it every second.
    package func reclaim() {
        expireReservations(now: clock.monotonicMilliseconds())
        state.withLock { $0.tree.reclaim() }
        releaseZones()
    }

    /// Looks at the state as it is now; for what takes a few steps.
    func read<Result: Sendable>(_ body: (borrowing ViewState) -> Result) -> Result { state.withLock { body($0) } }

    /// Names of registrations, blocks waiting to be freed, and registrations that are known (`KnownMembers`).
    package var counts: (names: Int, retired: Int, known: Int) {
        state.withLock { ($0.tree.nameCount, $0.tree.retired.count, $0.tree.known.count) }
    }

    /// Octets of the answers that are kept, and how many have been dropped for others.
    package var answerMemory: (octets: Int, dropped: Int) { (table.answers.octets, table.answers.droppedCount) }

    /// What does not hold of the view's rules; for tests.
    func faults() -> [String] { state.withLock { $0.tree.faults() } }

    /// The same octets, counted one by one; for tests.
    var answerOctetsFound: Int {
        parts.withLock { parts in
            state.withLock { state in
                var octets = 0
                for table in [table, askedNames.table] { table.forEach { octets += $0.answerOctets } }
                // Those of a domain stay while a file is served in their place.
                let served = state.zones.zones.compactMap { $0 }
                for zone in served + parts.own.filter({ own in !served.contains { $0 === own } }) {
                    zone.names.forEach { octets += $0.answerOctets }
                }
                return octets
            }
        }
    }

    /// Says whether the registry has been filled. Until then its domain is answered SERVFAIL: a node that knows nothing
    /// must not say that a name does not exist.
    package func setHasContent(_ hasContent: Bool) {
        state.withLock { $0.hasContent = hasContent }
        filled.store(hasContent, ordering: .releasing)
        updateComplete()
    }

    /// Sets whether a source of the default namespace has yet to be loaded. While it has, missing names of that
    /// namespace get SERVFAIL instead of NXDOMAIN, and existing names resolve as usual.
    package func setAwaitsSource(_ awaitsSource: Bool) {
        sourcePending.store(awaitsSource, ordering: .releasing)
        updateComplete()
    }

    private func updateComplete() {
        state.withLock { _ in complete.store(isFilled && !awaitsSource, ordering: .releasing) }
    }

    var awaitsSource: Bool { sourcePending.load(ordering: .acquiring) }

    /// Whether a name that is missing from the view is known not to exist.
    @inline(__always)
    var isComplete: Bool { complete.load(ordering: .acquiring) }

    // MARK: readers

    /// What shapes the answers now.
    package var configuration: ViewConfiguration { current.withLock { $0 } }

    /// Another number when that has changed.
    @inline(__always)
    var configurationCount: UInt64 { configurations.load(ordering: .acquiring) }

    /// Whether one of the zones lies below a folded name, which therefore exists.
    func isAboveZone(_ name: [UInt8]) -> Bool { state.withLock { $0.zones }.isAboveZone(name) }

    /// Counts what the DNS can see.
    @inline(__always)
    var changeCount: UInt64 { changes.load(ordering: .acquiring) }

    /// Whether what the registry holds may be answered.
    @inline(__always)
    func isVouchedFor(now: Int64) -> Bool { now <= vouchedUntil.load(ordering: .relaxed) }

    /// False while the registry waits for its first content.
    @inline(__always)
    package var isFilled: Bool { filled.load(ordering: .acquiring) }

    /// The current zones.
    ///
    /// SAFETY: the caller must already be inside an epoch, which keeps the table alive.
    @inline(__always)
    var zones: ZoneReader {
        unsafe ZoneReader(block: RawBlock(allocatedAt: zonesAddress.load(ordering: .sequentiallyConsistent)))
    }

    /// What an answer begins with.
    struct Base: Sendable {
        let zones: ZoneTable
        let hasContent: Bool
        /// How many changes had been made.
        let changes: UInt64
    }

    var base: Base {
        state.withLock { Base(zones: $0.zones, hasContent: $0.hasContent, changes: $0.changes) }
    }

    /// Looks into the tree of registrations. Changes wait meanwhile, so `body` does what `ViewTree+Looks` has.
    func look<Result: Sendable>(_ body: (inout ViewTree) -> Result) -> Result {
        state.withLock { state in
            state.tree.steps = 0
            defer { state.greatestLook = max(state.greatestLook, state.tree.steps) }
            return body(&state.tree)
        }
    }

    /// The most names that one look has seen; for tests.
    var greatestLook: Int { state.withLock { $0.greatestLook } }

    func entries(at address: ServiceHost) -> (entries: [Entry], isWhole: Bool) {
        state.withLock { $0.entries(at: address) }
    }

    /// Publishes an answer: see `ViewState`.
    func publish(_ answer: AnswerBlock, _ lookup: Lookup, at place: Resolver.Place, _ base: Base) -> Bool {
        state.withLock { $0.publish(answer, lookup, at: place, base, askedNames) }
    }
}
