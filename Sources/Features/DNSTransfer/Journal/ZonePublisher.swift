import Basics
import DNSServer
import DNSWire
import RegistryStore
import Synchronization

/// Follows the zones' snapshots, and publishes a version of a zone, with a new serial, on demand.
///
/// It exists while transfers are enabled.
final class ZonePublisher: Sendable {
    private struct ZoneState {
        var snapshot: ZoneSnapshot
        /// The version that was published last. Its snapshot may be older.
        var version: ZoneVersion?
        /// False while the snapshot may be incomplete or out of date.
        var isAvailable = true
        /// An earlier serial that secondaries may have, if the zone is pre-signed and its own is not after it.
        var unsurpassedSerial: Serial?
    }

    private struct State {
        var zones: [OwnerName: ZoneState] = [:]
        var overrides: [OwnerName: SOAOverride] = [:]
        /// The zones that have changed since `takeChanged`.
        var changed: Set<OwnerName> = []
        var timers: (refresh: UInt32, retry: UInt32)
        /// The numbers of the last request for current snapshots, and of the last one that has been served.
        var requested = 0
        var served = 0
        var skippedAliases = 0
    }

    let snapshotter: ZoneSnapshotter
    private let view: DNSView
    private let serials: SerialStore
    private let journalBytes: Int
    private let state: Mutex<State>
    /// Held while snapshots are taken or a version is published, so that a serial stands for exactly one snapshot.
    private let gate = AsyncSemaphore(1)

    init(server: DNSServerService, serials: SerialStore, configuration: TransferConfiguration, journalBytes: Int) {
        self.journalBytes = journalBytes
        snapshotter = ZoneSnapshotter(server: server, maxRRsetSize: configuration.maxRRsetSize)
        view = server.view
        self.serials = serials
        state = Mutex(State(timers: (configuration.refresh, configuration.retry)))
    }

    /// Applies reloaded settings.
    func use(_ configuration: TransferConfiguration) {
        snapshotter.setMaxRRsetSize(configuration.maxRRsetSize)
        state.withLock { $0.timers = (configuration.refresh, configuration.retry) }
    }

    /// The number of requests that are waiting for a version.
    var waitingCount: Int { gate.waitingCount }

    /// The total of `ZoneSnapshotter.Update.skippedAliases`.
    var skippedAliases: Int { state.withLock { $0.skippedAliases } }

    /// Whether SOA responses already have a published serial.
    func hasVersion(of apex: OwnerName) -> Bool { state.withLock { $0.zones[apex]?.version != nil } }

    /// The published versions of the zones that can be transferred.
    var versions: [OwnerName: ZoneVersion] {
        state.withLock { $0.zones.compactMapValues { $0.isAvailable ? $0.version : nil } }
    }

    /// The zones whose published serial must be replaced, for example to overtake that of another node.
    var zonesWithOutdatedSerials: Set<OwnerName> {
        let apexes = versions.keys
        return serials.withTable { table, _ in Set(apexes.filter { table[$0]?.isCurrent == false }) }
    }

    /// One line for each pre-signed zone that secondaries ignore because of its serial, which regdns cannot change.
    var problems: [String] {
        state.withLock { state in
            state.zones.compactMap { apex, zone in
                zone.unsurpassedSerial.map {
                    "the signed zone file of \(apex.textWithoutFinalDot) has the serial \(zone.snapshot.soa.serial), "
                        + "but secondaries may have \($0) and ignore it; "
                        + "sign it again with a serial of at least \($0.advanced(by: 1))"
                }
            }.sorted()
        }
    }

    /// Returns the zones that have changed since the last call.
    func takeChanged() -> Set<OwnerName> {
        state.withLock { state in
            defer { state.changed = [] }
            return state.changed
        }
    }

    /// Returns a version with every change made before the call, or nil if the zone is not loaded. SOA queries then
    /// return its serial.
    func currentVersion(of apex: OwnerName) async -> ZoneVersion? {
        await withCurrentSnapshots { await publish(apex) }
    }

    /// Brings the snapshots up to date, and publishes the zones that have no version yet.
    func refresh() async {
        await withCurrentSnapshots { () -> Void? in
            let new = state.withLock { $0.zones.filter { $0.value.version == nil }.map(\.key) }
            guard !new.isEmpty else { return nil }
            await serials.save()
            for apex in new { _ = await publish(apex, isLast: false) }
            return snapshotter.setSOAOverrides(state.withLock { $0.overrides })
        }
    }

    // MARK: Under the gate

    /// Runs `body` after a refresh that began after this call. Concurrent callers share one.
    /// Returns nil if the task is cancelled first.
    private func withCurrentSnapshots<Result: Sendable>(_ body: () async -> Result?) async -> Result? {
        let request = state.withLock { state in
            state.requested += 1
            return state.requested
        }
        let result = await gate.takeUnlessCancelled { () -> Result? in
            let (requested, served) = state.withLock { ($0.requested, $0.served) }
            if served < request {
                await apply(await snapshotter.refresh())
                state.withLock { $0.served = requested }
            }
            return await body()
        }
        return result ?? nil
    }

    private func apply(_ update: ZoneSnapshotter.Update?) async {
        guard let update else {
            return state.withLock { for apex in $0.zones.keys { $0.zones[apex]?.isAvailable = false } }
        }
        // Domains come first, because only the first few zones are reported to the peers.
        let snapshots = update.changed.compactMap { update.zones[$0] }
        for snapshot in snapshots.sorted(by: { $0.hasFile == $1.hasFile ? $0.apex < $1.apex : $1.hasFile }) {
            await accept(snapshot)
        }
        state.withLock { state in
            state.skippedAliases += update.skippedAliases
            state.zones = state.zones.filter { update.zones[$0.key] != nil || update.unavailable.contains($0.key) }
            state.overrides = state.overrides.filter { state.zones[$0.key] != nil }
            for apex in state.zones.keys { state.zones[apex]?.isAvailable = update.zones[apex] != nil }
        }
        await overrideLoadingZones(update.unavailable)
    }

    /// Takes a zone's new snapshot, and gives the zone a serial counter if it needs one from now on.
    private func accept(_ snapshot: ZoneSnapshot) async {
        let apex = snapshot.apex
        let zone = state.withLock { $0.zones[apex] }
        let (previous, unsurpassed) = (zone?.snapshot, unsurpassedSerial(of: snapshot, after: zone))
        if await needsCounter(snapshot, after: previous) {
            // Secondaries may hold the serial of the previous file.
            if let previous { startCounting(previous) }
            startCounting(snapshot)
        }
        serials.withTable { table, now in table[apex]?.noteChange(now: now) }
        state.withLock { state in
            state.zones[apex, default: ZoneState(snapshot: snapshot)].snapshot = snapshot
            state.zones[apex]?.unsurpassedSerial = unsurpassed
            state.changed.insert(apex)
        }
    }

    /// Ends the counter of a pre-signed zone, and returns the latest earlier serial unless the snapshot's is after it.
    private func unsurpassedSerial(of snapshot: ZoneSnapshot, after zone: ZoneState?) -> Serial? {
        guard snapshot.isPresigned else { return nil }
        if let zone, zone.snapshot.hasSameContent(as: snapshot) { return zone.unsurpassedSerial }
        let counted = serials.withTable { table, _ in table.retire(snapshot.apex) }
        // A version that was published after the counter ended has replaced it at the secondaries, or is unsurpassed.
        let last = zone?.snapshot.isPresigned == true ? zone?.unsurpassedSerial : counted
        let published = zone?.version.flatMap { $0.snapshot.hasSameContent(as: snapshot) ? nil : $0.serial }
        return (last?.orLater(published) ?? published).flatMap { Serial(snapshot.soa.serial).isAfter($0) ? nil : $0 }
    }

    /// Whether secondaries could miss a change if the zone had the serial of its file.
    private func needsCounter(_ snapshot: ZoneSnapshot, after previous: ZoneSnapshot?) async -> Bool {
        guard !snapshot.isPresigned else { return false }
        if !snapshot.hasFile || serials.withTable({ table, _ in table.hasHistory(snapshot.apex) }) { return true }
        if let previous, !previous.hasSameContent(as: snapshot),
            !Serial(snapshot.soa.serial).isAfter(Serial(previous.soa.serial))
        {
            return true
        }
        return await WorkQueue.versions.run { [view] in view.hasRecordsBesidesFile(snapshot) }
    }

    private func startCounting(_ snapshot: ZoneSnapshot) {
        serials.withTable { table, now in
            table.add(snapshot.apex, fileSerial: snapshot.hasFile ? Serial(snapshot.soa.serial) : nil, now: now)
        }
    }

    /// Keeps the serial of a zone that waits for a source at startup from falling below that of the last process.
    private func overrideLoadingZones(_ apexes: Set<OwnerName>) async {
        for apex in apexes where state.withLock({ $0.zones[apex] == nil }) {
            let saved = serials.withTable { table, _ in table.saved[apex] }
            if let saved { state.withLock { $0.overrides[apex] = SOAOverride(serial: saved.value) } }
        }
        snapshotter.setSOAOverrides(state.withLock { $0.overrides })
    }

    /// - Parameter isLast: Whether to pass the serials on to the view.
    private func publish(_ apex: OwnerName, isLast: Bool = true) async -> ZoneVersion? {
        let (zone, timers) = state.withLock { ($0.zones[apex], $0.timers) }
        guard let zone, zone.isAvailable else { return nil }
        let snapshot = zone.snapshot
        if !snapshot.isPresigned, serials.withTable({ table, _ in table[apex] == nil && table.hasHistory(apex) }) {
            startCounting(snapshot)
        }
        var override = SOAOverride(serial: 0)
        if !snapshot.hasFile { (override.refresh, override.retry) = timers }
        if let old = state.withLock({ $0.overrides[apex] }), old.refresh != override.refresh {
            serials.withTable { table, now in table[apex]?.noteChange(now: now) }
        }
        let serial = snapshot.isPresigned ? nil : await serials.serial(of: apex)
        override.serial = serial?.value ?? snapshot.soa.serial
        let soa = snapshot.soa.applying(override)
        if let version = zone.version, version.serial.value == soa.serial, version.snapshot.hasSameContent(as: snapshot)
        {
            return version
        }
        let version = await WorkQueue.versions.run { [journalBytes] in
            ZoneVersion(snapshot, soa: soa, after: zone.version, journalBytes: journalBytes)
        }
        state.withLock { [override] state in
            state.zones[apex]?.version = version
            state.overrides[apex] = serial == nil ? nil : override
        }
        if isLast { snapshotter.setSOAOverrides(state.withLock { $0.overrides }) }
        return version
    }
}
