package import DNSServer
import DNSWire
import Files
import Logging
package import ServerRuntime
import ServiceLifecycle
package import Settings
import Synchronization

/// Loads the zone files of `--zones` and `--zone` at startup, and reloads them when they change or on SIGHUP.
///
/// An invalid file is logged and reported as a degradation until it is fixed. `ZoneSelection` decides what is served in
/// the meantime.
package final class ZoneFiles: Service, ServerPart {
    /// The result of the last scan. Only one thread at a time modifies it.
    private struct State {
        var folder: ZoneDirectory?
        /// The error that currently prevents reading the directory.
        var absence: UserError?
        /// Warnings about the directory's contents.
        var complaints: [UserError] = []
        var readings: [ZoneSource: ZoneLoadResult] = [:]
        var selection = ZoneSelection()
    }

    /// The maximum number of problems that are listed individually.
    private static let maxListedProblems = 20

    private let configuredLocations: Mutex<ZoneLocations>
    private let view: DNSView
    private let logger: Logger
    private let state = Mutex(State())
    private let follower = FilePoller()

    /// Loads all files, so that the zones are served from the first query. Throws only if the directory cannot be read.
    package init(_ places: ZoneLocations, context: ServerContext, view: DNSView) throws(UserError) {
        configuredLocations = Mutex(places)
        self.view = view
        logger = context.logs.logger("zones")
        try loadAll()
    }

    private var places: ZoneLocations { configuredLocations.withLock { $0 } }

    package var statusFields: [StatusField] {
        [(name: "zones", value: "\(state.withLock { $0.selection.zones.count })")]
    }

    package var degradations: [Degradation] { problems.map { .init(what: "zones", why: $0) } }

    /// The current problems with the zone files.
    private var problems: [String] {
        let state = state.withLock { $0 }
        var all = state.absence.map { ["\($0.place); still serving the previously loaded zones"] } ?? []
        all += state.complaints.map(\.line)
        all += state.selection.problems.sorted { $0.key < $1.key }.map(\.value.description)
        guard all.count > Self.maxListedProblems else { return all }
        return Array(all.prefix(Self.maxListedProblems)) + ["\(all.count - Self.maxListedProblems) more (see the log)"]
    }

    private func loadAll() throws(UserError) {
        var next = State()
        let places = places
        try scanDirectory(places, &next, all: true)
        for source in sources(places, next) { next.readings[source] = ZoneLoadResult(source, view) }
        publish(next, after: nil, all: true)
    }

    /// Validates all files without serving them. Unlike at startup, any invalid file is an error.
    ///
    /// - Returns: Warnings that do not prevent loading.
    package static func check(_ places: ZoneLocations) throws(UserError) -> [UserError] {
        let folder = try places.folder.map { path throws(UserError) in try ZoneDirectory(path, places) }
        var owners: [OwnerName: ZoneSource] = [:]
        var warnings = folder?.complaints ?? []
        for source in (places.named.map(ZoneSource.init) + (folder?.sources ?? [])).sorted() {
            var files = WatchedFiles()
            let octets = try source.read(&files)
            let zone = try source.parse(octets, &files)
            if let owner = owners[zone.origin] { throw source.clash(over: zone.origin, with: owner) }
            owners[zone.origin] = source
            warnings += zone.warnings.map { UserError($0, remedy: "the zone still loads") }
        }
        return warnings
    }

    /// As at startup, an unreadable directory is an error, but an invalid file is not.
    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(ZoneSettings.zones.spec, ZoneSettings.zone.spec) else { return nil }
        let next = try ZoneLocations(change.values)
        if let path = next.folder { _ = try ZoneDirectory(path, next) }
        return {
            self.configuredLocations.withLock { $0 = next }
            self.follower.pollNow(all: true)
        }
    }

    package func run() async throws { try await follower.run { self.scan(all: $0) } }

    /// Requests a reload of all files. Unchanged zones are not rebuilt.
    package func reload() async { follower.pollNow(all: true) }

    // MARK: Scanning on the polling thread

    private func sources(_ places: ZoneLocations, _ state: State) -> [ZoneSource] {
        places.named.map(ZoneSource.init) + (state.folder?.sources ?? [])
    }

    /// Reads the changed files, or all of them. Returns whether a file has just disappeared, which calls for an early
    /// rescan.
    private func scan(all: Bool) -> Bool {
        let (places, old) = (places, state.withLock { $0 })
        if places.isEmpty, old.readings.isEmpty, old.folder == nil { return false }
        var next = old
        do throws(UserError) {
            try scanDirectory(places, &next, all: all)
        } catch {
            // The directory may come back, so keep serving the loaded zones.
            next.absence = error
        }
        next.readings = [:]
        var hasRead = false
        for source in sources(places, next) {
            let known = old.readings[source]
            let isAway = next.absence != nil && !source.isNamed
            if let known, isAway || !(all || known.isGone || known.files.haveChanged) {
                next.readings[source] = known
            } else {
                next.readings[source] = ZoneLoadResult(source, view, after: known)
                hasRead = true
            }
        }
        let gone = all ? [:] : old.readings.filter { next.readings[$0.key] == nil && !$0.value.isGone }
        for (source, reading) in gone {
            next.readings[source] = reading
            next.readings[source]?.isGone = true
        }
        let hasChanges = all || hasRead || next.readings.count != old.readings.count
        if hasChanges || !old.selection.conflicts.isEmpty {
            publish(next, after: old.selection, all: all)
        } else {
            keep(next)
        }
        if hasChanges {
            let (zones, broken) = state.withLock { ($0.selection.zones.count, $0.selection.problems.count) }
            logger.notice("zones reloaded", metadata: ["zones": "\(zones)", "broken": "\(broken)"])
        }
        return !gone.isEmpty
    }

    /// Lists the directory and stores the result in `next`.
    private func scanDirectory(_ places: ZoneLocations, _ next: inout State, all: Bool) throws(UserError) {
        guard let path = places.folder else {
            (next.folder, next.absence, next.complaints) = (nil, nil, [])
            return
        }
        let folder = try ZoneDirectory(path, places)
        let before = next.folder
        if !all, let before, folder.isEmptied(before) {
            throw UserError(
                what: "\(places.folderPlace) \(path)", why: "was replaced by a directory without zone files",
                remedy: "restore the files, or send SIGHUP to accept the empty directory")
        }
        next.folder = folder
        next.absence = nil
        // Inspect skipped files only when the listing changes, not on every scan.
        guard all || before?.isLike(folder) != true else { return }
        next.complaints = folder.complaints
        guard !folder.others.isEmpty, before?.others != folder.others else { return }
        let more = folder.others.count - Self.maxListedProblems
        let names = folder.others.prefix(Self.maxListedProblems) + (more > 0 ? ["\(more) more"] : [])
        logger.info(
            "skipped files that are not named NAME.zone, db.NAME or NAME.db",
            metadata: ["folder": "\(path)", "files": "\(names.joined(separator: ", "))"])
    }

    /// Selects the zones to serve and publishes them to the view.
    private func publish(_ state: State, after old: ZoneSelection?, all: Bool) {
        var next = state
        next.selection = ZoneSelection(state.readings, after: old, checksAll: all, view)
        let served = next.selection.served
        if !served.elementsEqual(old?.served ?? [], by: ===) { view.setZones(served) }
        for (source, zone) in next.selection.zones.sorted(by: { $0.key < $1.key })
        where zone.served !== old?.zones[source]?.served {
            logLoaded(zone, source.file)
        }
        keep(next)
    }

    /// Stores the new state and logs any new problems.
    private func keep(_ next: State) {
        let old = state.withLock { state in
            defer { state = next }
            return state
        }
        if let error = next.absence, error != old.absence {
            logger.error("\(error.place); still serving the previously loaded zones")
        }
        for complaint in next.complaints where !old.complaints.contains(complaint) {
            logger.warning("\(complaint.line)")
        }
        for (source, problem) in next.selection.problems.sorted(by: { $0.key < $1.key })
        where problem != old.selection.problems[source] {
            logger.error("\(problem)")
        }
    }

    private func logLoaded(_ zone: ZoneFile, _ file: String) {
        for warning in zone.warnings { logger.warning("\(warning)") }
        logger.info(
            "zone loaded", metadata: ["zone": "\(zone.origin)", "serial": "\(zone.serial)", "file": "\(file)"])
    }
}
