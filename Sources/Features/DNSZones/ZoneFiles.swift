import Basics
package import DNSServer
import DNSWire
import Files
import Logging
package import Metrics
package import ServerRuntime
import ServiceLifecycle
package import Settings
import SignedResponses
import Synchronization

/// Loads the zone files of `--zones` and `--zone` at startup, and reloads them when they change or on SIGHUP.
///
/// An invalid file is logged and reported as a degradation until it is fixed. `ZoneSelection` decides what is served in
/// the meantime.
package final class ZoneFiles: Service, ServerPart {
    /// The result of the last scan. Only one thread at a time modifies it.
    private struct State {
        var directory: ZoneDirectory?
        /// The error that currently prevents reading the directory.
        var directoryError: UserError?
        /// Warnings about the directory's contents.
        var warnings: [UserError] = []
        var results: [ZoneSource: ZoneLoadResult] = [:]
        var selection = ZoneSelection()
        var signedFileProblems: [SignedFileProblem] = []
    }

    /// The maximum number of problems that are listed individually.
    private static let maxListedProblems = 20

    private let configuredLocations: Mutex<ZoneLocations>
    private let view: DNSView
    private let logger: Logger
    private let state = Mutex(State())
    private let poller = FilePoller()

    /// Loads all files, so that the zones are served from the first query. Throws only if the directory cannot be read.
    package init(_ locations: ZoneLocations, context: ServerContext, view: DNSView) throws(UserError) {
        configuredLocations = Mutex(locations)
        self.view = view
        logger = context.logs.logger("zones")
        try loadAll()
    }

    private static var unixSeconds: Int64 { SystemTime.unixMilliseconds() / 1000 }

    private var locations: ZoneLocations { configuredLocations.withLock { $0 } }

    package var statusFields: [StatusField] {
        [(name: "zones", value: "\(state.withLock { $0.selection.zones.count })")]
    }

    package var degradations: [Degradation] { problems.map { .init(what: "zones", why: $0) } }

    package func metrics() -> [MetricFamily] {
        let samples = state.withLock { $0.selection.zones }.values.sorted { $0.origin < $1.origin }.compactMap { zone in
            zone.served.presigned.map {
                MetricSample(Int($0.validity.upperBound), labels: [("zone", zone.origin.textWithoutFinalDot)])
            }
        }
        let help = "Time at which the first signature of a pre-signed zone expires, in seconds since the Unix epoch."
        return samples.isEmpty
            ? [] : [MetricFamily("regdns_zone_signature_end_timestamp_seconds", .gauge, help: help, samples: samples)]
    }

    /// The current problems with the zone files.
    private var problems: [String] {
        let state = state.withLock { $0 }
        var all = state.directoryError.map { ["\($0.summary); still serving the previously loaded zones"] } ?? []
        all += state.warnings.map(\.line)
        all += state.selection.problems.sorted { $0.key < $1.key }.map(\.value.description)
        all += state.signedFileProblems.map(\.description)
        guard all.count > Self.maxListedProblems else { return all }
        return Array(all.prefix(Self.maxListedProblems)) + ["\(all.count - Self.maxListedProblems) more (see the log)"]
    }

    private func loadAll() throws(UserError) {
        var next = State()
        let locations = locations
        try scanDirectory(locations, &next, all: true)
        for source in sources(locations, next) { next.results[source] = ZoneLoadResult(source, view) }
        publish(next, after: nil, all: true)
    }

    /// Validates all files without serving them. Unlike at startup, any invalid file is an error.
    ///
    /// - Returns: Warnings that do not prevent loading.
    package static func check(_ locations: ZoneLocations) throws(UserError) -> [UserError] {
        let directory = try locations.directory.map { path throws(UserError) in try ZoneDirectory(path, locations) }
        var owners: [OwnerName: ZoneSource] = [:]
        var warnings = directory?.warnings ?? []
        for source in (locations.named.map(ZoneSource.init) + (directory?.sources ?? [])).sorted() {
            var files = WatchedFiles()
            let bytes = try source.read(&files)
            let zone = try source.parse(bytes, &files)
            if let owner = owners[zone.origin] { throw source.duplicateError(zone: zone.origin, owner: owner) }
            owners[zone.origin] = source
            warnings += zone.warnings.map { UserError($0, remedy: "the zone still loads") }
            let signatureProblems = zone.presigned.map {
                SignedFileProblem.find(in: $0, of: zone.origin, file: source.file, now: unixSeconds)
            }
            warnings += (signatureProblems ?? []).map(\.error)
        }
        return warnings
    }

    /// As at startup, an unreadable directory is an error, but an invalid file is not.
    package func prepare(_ change: SettingChange) throws(UserError) -> SettingChange.Step? {
        guard change.concerns(ZoneSettings.zones.spec, ZoneSettings.zone.spec) else { return nil }
        let next = try ZoneLocations(change.values)
        if let path = next.directory { _ = try ZoneDirectory(path, next) }
        return {
            self.configuredLocations.withLock { $0 = next }
            self.poller.pollNow(all: true)
        }
    }

    package func run() async throws { try await poller.run { self.scan(all: $0) } }

    /// Requests a reload of all files. Unchanged zones are not rebuilt.
    package func reload() async { poller.pollNow(all: true) }

    // MARK: Scanning on the polling thread

    private func sources(_ locations: ZoneLocations, _ state: State) -> [ZoneSource] {
        locations.named.map(ZoneSource.init) + (state.directory?.sources ?? [])
    }

    /// Reads the changed files, or all of them. Returns whether a file has just disappeared, which calls for an early
    /// rescan.
    private func scan(all: Bool) -> Bool {
        let (locations, old) = (locations, state.withLock { $0 })
        if locations.isEmpty, old.results.isEmpty, old.directory == nil { return false }
        var next = old
        do throws(UserError) {
            try scanDirectory(locations, &next, all: all)
        } catch {
            // The directory may come back, so keep serving the loaded zones.
            next.directoryError = error
        }
        next.results = [:]
        var hasRead = false
        for source in sources(locations, next) {
            let cached = old.results[source]
            let isUnavailable = next.directoryError != nil && !source.isNamed
            if let cached, isUnavailable || !(all || cached.isMissing || cached.files.haveChanged) {
                next.results[source] = cached
            } else {
                next.results[source] = ZoneLoadResult(source, view, after: cached)
                hasRead = true
            }
        }
        let missing = all ? [:] : old.results.filter { next.results[$0.key] == nil && !$0.value.isMissing }
        for (source, result) in missing {
            next.results[source] = result
            next.results[source]?.isMissing = true
        }
        let hasChanges = all || hasRead || next.results.count != old.results.count
        if hasChanges || !old.selection.conflicts.isEmpty {
            publish(next, after: old.selection, all: all)
        } else {
            store(next)
        }
        if hasChanges {
            let (zones, broken) = state.withLock { ($0.selection.zones.count, $0.selection.problems.count) }
            logger.notice("zones reloaded", metadata: ["zones": "\(zones)", "broken": "\(broken)"])
        }
        return !missing.isEmpty
    }

    /// Lists the directory and stores the result in `next`.
    private func scanDirectory(_ locations: ZoneLocations, _ next: inout State, all: Bool) throws(UserError) {
        guard let path = locations.directory else {
            (next.directory, next.directoryError, next.warnings) = (nil, nil, [])
            return
        }
        let directory = try ZoneDirectory(path, locations)
        let before = next.directory
        if !all, let before, directory.wasEmptied(since: before) {
            throw UserError(
                what: "\(locations.directorySetting) \(path)", why: "was replaced by a directory without zone files",
                remedy: "restore the files, or send SIGHUP to accept the empty directory")
        }
        next.directory = directory
        next.directoryError = nil
        // Inspect skipped files only when the listing changes, not on every scan.
        guard all || before?.hasSameNames(as: directory) != true else { return }
        next.warnings = directory.warnings
        guard !directory.skippedFiles.isEmpty, before?.skippedFiles != directory.skippedFiles else { return }
        let more = directory.skippedFiles.count - Self.maxListedProblems
        let names = directory.skippedFiles.prefix(Self.maxListedProblems) + (more > 0 ? ["\(more) more"] : [])
        logger.info(
            "skipped files that are not named NAME.zone, db.NAME or NAME.db",
            metadata: ["folder": "\(path)", "files": "\(names.joined(separator: ", "))"])
    }

    /// Selects the zones to serve and publishes them to the view.
    private func publish(_ state: State, after old: ZoneSelection?, all: Bool) {
        var next = state
        next.selection = ZoneSelection(state.results, after: old, checksAll: all, view)
        let served = next.selection.served
        if !served.elementsEqual(old?.served ?? [], by: ===) { view.setZones(served) }
        for (source, zone) in next.selection.zones.sorted(by: { $0.key < $1.key })
        where zone.served !== old?.zones[source]?.served {
            logLoaded(zone, source.file)
        }
        store(next)
    }

    /// Stores the new state and logs any new problems.
    private func store(_ next: State) {
        var next = next
        // These problems depend on the time and on the registry, so every scan checks for them.
        next.signedFileProblems = next.selection.zones.sorted { $0.key < $1.key }.flatMap { source, zone in
            SignedFileProblem.find(in: zone, file: source.file, view: view, now: Self.unixSeconds)
        }
        let old = state.withLock { state in
            defer { state = next }
            return state
        }
        if let error = next.directoryError, error != old.directoryError {
            logger.error("\(error.summary); still serving the previously loaded zones")
        }
        for warning in next.warnings where !old.warnings.contains(warning) {
            logger.warning("\(warning.line)")
        }
        for (source, problem) in next.selection.problems.sorted(by: { $0.key < $1.key })
        where problem != old.selection.problems[source] {
            logger.error("\(problem)")
        }
        let known = Set(old.signedFileProblems.map(\.identity))
        for problem in next.signedFileProblems where !known.contains(problem.identity) {
            logger.warning("\(problem)")
        }
    }

    private func logLoaded(_ zone: ZoneFile, _ file: String) {
        for warning in zone.warnings { logger.warning("\(warning)") }
        logger.info(
            "zone loaded", metadata: ["zone": "\(zone.origin)", "serial": "\(zone.serial)", "file": "\(file)"])
    }
}
