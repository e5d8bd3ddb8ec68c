import Basics
import Catalogs
import Files
import FoundationEssentials
import Logging
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// A source that reads instances from the files in the `--catalog-files` directory. Each file covers one namespace.
///
/// Paths come only from the directory listing and are never built from a namespace name.
final class CatalogDirectory: CatalogSource {
    /// The most recently read state of one file.
    struct Thing: Sendable {
        let path: String
        let namespace: Namespace
        /// The last content that parsed successfully.
        var content: CatalogFile?
        /// The error from the latest read, if it failed.
        var fault: CatalogFile.Fault?

        /// Returns the path and, if known, the position of `fault` in the file.
        func place(of fault: CatalogFile.Fault) -> String { path + (fault.place.map { ":" + $0 } ?? "") }
    }

    private struct TrackedFile: Sendable {
        var thing: Thing
        var files = WatchedFiles()
        /// The state of the file when a change was noticed. The file is parsed only once it has stayed the same until
        /// the next scan, so that a partly written file is not loaded.
        var changing: WatchedFiles?
        /// Whether the file was missing in the last scan. It is dropped only if it is still missing in the next one,
        /// because some editors delete a file before writing the new version.
        var isGone = false
    }

    private struct State: Sendable {
        var known: [String: TrackedFile] = [:]
        /// The identity of the directory, after resolving symbolic links.
        var trace: FileStatus?
        var follower: FilePoller?
        /// Whether the current call of `follow` has reported a full listing yet.
        var isTold = false
        /// Whether a reload of all files has been requested and is still pending.
        var wantsAll = false
        /// Warnings about files whose instances are not served because of the file name.
        var nameWarnings: [String] = []
        /// `nameWarnings` plus the warnings about ignored fields, as last logged.
        var warnings: [String] = []
    }

    /// The maximum size of a file.
    static let maxFileBytes = 16 << 20

    private static let directoryRemedy = "pass a readable directory"
    /// The most warnings that are logged after one scan of the directory.
    private static let loggedWarningsLimit = 20

    private let path: String
    private let checks: CatalogFileWarnings
    private let logger: Logger?
    private let state = Mutex(State())

    /// Throws if `path` is not a readable directory. There is no fallback location.
    init(_ path: String, checks: CatalogFileWarnings, logger: Logger? = nil) throws(UserError) {
        self.path = path
        self.checks = checks
        self.logger = logger
        do throws(CatalogError) {
            _ = try Self.names(path)
        } catch {
            throw UserError(
                what: "--catalog-files \(path)", why: error.reason, remedy: Self.directoryRemedy)
        }
    }

    private static func names(_ path: String) throws(CatalogError) -> [String] {
        if let kind = FileStatus(path)?.kind, kind != .folder { throw CatalogError("is not a directory") }
        do {
            return try FileManager.default.contentsOfDirectory(atPath: path).sorted()
        } catch {
            throw CatalogError(TextFile.reason(of: error))
        }
    }

    /// Requests a reload of all files. This also accepts a directory that has been replaced by an empty one.
    func reload() {
        let follower = state.withLock { state in
            state.wantsAll = true
            return state.follower
        }
        follower?.pollNow(all: false)
    }

    /// Warnings about files whose instances are not served because of the file name.
    var nameWarnings: [String] { state.withLock { $0.nameWarnings } }

    /// Reads all files once and returns warnings about skipped entries, ignored fields and misnamed files.
    ///
    /// - Throws: for the first file that is broken.
    static func check(_ path: String, checks: CatalogFileWarnings) throws(UserError) -> [String] {
        let folder = try CatalogDirectory(path, checks: checks)
        do throws(CatalogError) {
            _ = try folder.look()
        } catch {
            throw UserError(what: "--catalog-files", why: error.reason, remedy: Self.directoryRemedy)
        }
        let things = folder.state.withLock { $0.known.values.map(\.thing) }.sorted { $0.path < $1.path }
        for thing in things {
            guard let fault = thing.fault else { continue }
            throw UserError(what: thing.place(of: fault), why: fault.reason, remedy: "fix the file")
        }
        return things.flatMap { folder.read($0).complaints } + folder.state.withLock { $0.warnings }
    }

    // MARK: Watching the directory

    func follow(_ tell: @escaping @Sendable (CatalogEvent<Thing>) -> Void) async throws(CatalogError) {
        let follower = FilePoller()
        state.withLock { ($0.follower, $0.isTold) = (follower, false) }
        let (faults, fault) = AsyncStream<CatalogError>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let end = await withTaskGroup(of: CatalogError?.self) { group in
            group.addTask {
                // `run` only throws on cancellation, which is how this task is stopped.
                try? await follower.run { _ in
                    do throws(CatalogError) {
                        let (hasChanges, needsRescan) = try self.look()
                        if let things = self.listingToReport(hasChanges) { tell(.all(things)) }
                        return needsRescan
                    } catch {
                        fault.yield(error)
                        return false
                    }
                }
                return nil
            }
            group.addTask { await faults.first { _ in true } }
            follower.pollNow(all: false)
            let end = await group.next() ?? nil
            group.cancelAll()
            return end
        }
        if let end { throw end }
    }

    /// Returns the listing to report after a scan, or nil if nothing changed. Each call of `follow` reports at least
    /// one.
    private func listingToReport(_ hasChanges: Bool) -> [String: Thing]? {
        state.withLock { state in
            guard hasChanges || !state.isTold else { return nil }
            state.isTold = true
            return state.known.mapValues(\.thing)
        }
    }

    /// Scans the directory and reads the changed files, or all files if a reload is pending. Only called on the
    /// follower's thread.
    ///
    /// - Returns: Whether the listing changed, and whether another scan is needed soon.
    private func look() throws(CatalogError) -> (hasChanges: Bool, needsRescan: Bool) {
        let old = state.withLock { $0 }
        let all = old.wantsAll
        let trace = FileStatus(path)
        let names: [String]
        do throws(CatalogError) {
            names = try Self.names(path)
        } catch {
            throw CatalogError("\(path) \(error.reason)")
        }
        let kinds = names.compactMap { name in CatalogFile.kind(ofName: name).map { (name: name, kind: $0) } }
        if kinds.isEmpty, !old.known.isEmpty, !all, let trace, let before = old.trace, !trace.isSame(as: before) {
            // The volume may have been unmounted, so keep the instances.
            throw CatalogError("\(path) was replaced by an empty directory; restore it, or send SIGHUP to accept it")
        }
        var known: [String: TrackedFile] = [:]
        var (hasChanges, needsRescan) = (false, false)
        for (name, kind) in kinds {
            let (next, isRead) = read(name, kind, after: old.known[name], all: all)
            known[name] = next
            hasChanges = hasChanges || isRead
            needsRescan = needsRescan || next.changing != nil
        }
        for (name, gone) in old.known where known[name] == nil {
            guard !all, !gone.isGone else {
                hasChanges = true
                continue
            }
            known[name] = gone
            known[name]?.isGone = true
            needsRescan = true
        }
        state.withLock { state in
            (state.known, state.trace) = (known, trace)
            if all { state.wantsAll = false }
        }
        updateWarnings(names: names, files: known.values.map(\.thing).sorted { $0.path < $1.path })
        return (hasChanges, needsRescan)
    }

    /// Recomputes the warnings and logs the new ones.
    private func updateWarnings(names: [String], files: [Thing]) {
        let nameWarnings =
            files.compactMap(checks.unreachableNamespace)
            + names.compactMap { CatalogFileWarnings.misnamed($0, path: filePath(of: $0)) }
        let warnings = nameWarnings + files.flatMap(CatalogFileWarnings.ignoredFields)
        let previous = state.withLock { state in
            defer { (state.nameWarnings, state.warnings) = (nameWarnings, warnings) }
            return Set(state.warnings)
        }
        for warning in warnings.filter({ !previous.contains($0) }).prefix(Self.loggedWarningsLimit) {
            logger?.warning("\(PlainText.oneLine(warning))")
        }
    }

    private func filePath(of name: String) -> String { path.hasSuffix("/") ? path + name : "\(path)/\(name)" }

    private func read(
        _ name: String, _ kind: (namespace: Namespace, format: CatalogFile.Format), after before: TrackedFile?,
        all: Bool
    ) -> (TrackedFile, isRead: Bool) {
        let file = filePath(of: name)
        if var before, !all {
            before.isGone = false
            guard before.files.haveChanged else {
                before.changing = nil
                return (before, false)
            }
            guard let changing = before.changing, !changing.haveChanged else {
                var changing = WatchedFiles()
                // Any error is reported later, when the file has stopped changing and is parsed.
                _ = try? changing.read(file, maxBytes: Self.maxFileBytes)
                before.changing = changing
                return (before, false)
            }
        }
        var next = TrackedFile(thing: Thing(path: file, namespace: kind.namespace, content: before?.thing.content))
        do throws(TextFile.ReadError) {
            let octets = try next.files.readText(file, maxBytes: Self.maxFileBytes)
            do throws(CatalogFile.Fault) {
                next.thing.content = try CatalogFile(parsing: octets, namespace: kind.namespace, format: kind.format)
            } catch {
                next.thing.fault = error
            }
        } catch {
            next.thing.fault = CatalogFile.Fault(place: nil, reason: error.why)
        }
        return (next, true)
    }

    // MARK: Converting files to instances

    func read(_ thing: Thing) -> CatalogReading {
        var reading = CatalogReading(items: thing.content?.items ?? [])
        reading.complaints = (thing.content?.omissions ?? []).map { "\(thing.place(of: $0)): \($0.reason)" }
        if let fault = thing.fault {
            // After a restart, the registry may still hold the file's previous instances. Leave them in place.
            if thing.content == nil { reading.unknown = thing.namespace }
            reading.complaints = [
                "\(thing.place(of: fault)): \(fault.reason); keeping its previous instances until it is fixed"
            ]
        }
        return reading
    }
}
