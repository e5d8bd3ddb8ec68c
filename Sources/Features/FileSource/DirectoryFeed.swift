import Basics
import Catalog
import Discovery
import Files
import FoundationEssentials
import HealthChecks
import Logging
import RegistryStore
import ServerRuntime
import Settings
import Synchronization

/// A source that reads instances from the files in the `--catalog-files` directory. Each file covers one namespace.
///
/// Paths come only from the directory listing and are never built from a namespace name.
final class DirectoryFeed: SourceFeed {
    private struct TrackedFile: Sendable {
        var latest: FileState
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
        var directoryStatus: FileStatus?
        /// The poller of the current call of `follow`.
        var poller: FilePoller?
        /// Whether the current call of `follow` has reported a full listing yet.
        var hasReported = false
        /// Whether a reload of all files has been requested and is still pending.
        var wantsAll = false
        /// Warnings about files whose instances are not served because of the file name.
        var nameWarnings: [String] = []
        /// `nameWarnings` plus the warnings about ignored fields, as last logged.
        var warnings: [String] = []
    }

    private static let directoryRemedy = "pass a readable directory"
    /// The most warnings that are logged after one scan of the directory.
    private static let loggedWarningsLimit = 20

    private let path: String
    private let fileWarnings: SourceFileWarnings
    private let targetPolicy: TargetPolicy
    private let logger: Logger?
    private let state = Mutex(State())

    /// Throws if `path` is not a readable directory. There is no fallback location.
    init(_ path: String, fileWarnings: SourceFileWarnings, targetPolicy: TargetPolicy, logger: Logger? = nil)
        throws(UserError)
    {
        self.path = path
        self.fileWarnings = fileWarnings
        self.targetPolicy = targetPolicy
        self.logger = logger
        do throws(SourceError) {
            _ = try Self.names(path)
        } catch {
            throw UserError(
                what: "--catalog-files \(path)", why: error.reason, remedy: Self.directoryRemedy)
        }
    }

    private static func names(_ path: String) throws(SourceError) -> [String] {
        if let kind = FileStatus(path)?.kind, kind != .directory { throw SourceError("is not a directory") }
        do {
            return try FileManager.default.contentsOfDirectory(atPath: path).sorted()
        } catch {
            throw SourceError(TextFile.reason(of: error))
        }
    }

    /// Requests a reload of all files. This also accepts a directory that has been replaced by an empty one.
    func reload() {
        let poller = state.withLock { state in
            state.wantsAll = true
            return state.poller
        }
        poller?.pollNow(all: false)
    }

    /// Warnings about files whose instances are not served because of the file name.
    var nameWarnings: [String] { state.withLock { $0.nameWarnings } }

    /// Reads all files once and returns warnings about skipped entries, ignored fields and misnamed files.
    ///
    /// - Throws: for the first file that is broken.
    static func check(_ path: String, fileWarnings: SourceFileWarnings, targetPolicy: TargetPolicy) throws(UserError)
        -> [String]
    {
        let folder = try DirectoryFeed(path, fileWarnings: fileWarnings, targetPolicy: targetPolicy)
        do throws(SourceError) {
            _ = try folder.scan()
        } catch {
            throw UserError(what: "--catalog-files", why: error.reason, remedy: Self.directoryRemedy)
        }
        let listing = folder.state.withLock { $0.known.values.map(\.latest) }.sorted { $0.path < $1.path }
        for file in listing {
            guard let problem = file.error else { continue }
            throw UserError(what: problem.location(in: file.path), why: problem.error, remedy: "fix the file")
        }
        return listing.flatMap(\.reading.warnings) + folder.state.withLock { $0.warnings }
    }

    // MARK: Watching the directory

    func follow(_ emit: @escaping @Sendable (SourceEvent<FileState>) -> Void) async throws(SourceError) {
        let poller = FilePoller()
        state.withLock { ($0.poller, $0.hasReported) = (poller, false) }
        let (failures, failureContinuation) = AsyncStream<SourceError>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let end = await withTaskGroup(of: SourceError?.self) { group in
            group.addTask {
                // `run` only throws on cancellation, which is how this task is stopped.
                try? await poller.run { _ in
                    do throws(SourceError) {
                        let (hasChanges, needsRescan) = try self.scan()
                        if let listing = self.listingToReport(hasChanges) { emit(.all(listing)) }
                        return needsRescan
                    } catch {
                        failureContinuation.yield(error)
                        return false
                    }
                }
                return nil
            }
            group.addTask { await failures.first { _ in true } }
            poller.pollNow(all: false)
            let end = await group.next() ?? nil
            group.cancelAll()
            return end
        }
        if let end { throw end }
    }

    /// Returns the listing to report after a scan, or nil if nothing changed. Each call of `follow` reports at least
    /// one.
    private func listingToReport(_ hasChanges: Bool) -> [String: FileState]? {
        state.withLock { state in
            guard hasChanges || !state.hasReported else { return nil }
            state.hasReported = true
            return state.known.mapValues(\.latest)
        }
    }

    /// Scans the directory and reads the changed files, or all files if a reload is pending. Only called on the
    /// poller's thread, or by `check`.
    ///
    /// - Returns: Whether the listing changed, and whether another scan is needed soon.
    private func scan() throws(SourceError) -> (hasChanges: Bool, needsRescan: Bool) {
        let old = state.withLock { $0 }
        let all = old.wantsAll
        let directoryStatus = FileStatus(path)
        let names: [String]
        do throws(SourceError) {
            names = try Self.names(path)
        } catch {
            throw SourceError("\(path) \(error.reason)")
        }
        let kinds = names.compactMap { name in SourceFile.kind(ofName: name).map { (name: name, kind: $0) } }
        if kinds.isEmpty, !old.known.isEmpty, !all, let directoryStatus, let before = old.directoryStatus,
            !directoryStatus.isSame(as: before)
        {
            // The volume may have been unmounted, so keep the instances.
            throw SourceError("\(path) was replaced by an empty directory; restore it, or send SIGHUP to accept it")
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
            (state.known, state.directoryStatus) = (known, directoryStatus)
            if all { state.wantsAll = false }
        }
        updateWarnings(names: names, files: known.values.map(\.latest).sorted { $0.path < $1.path })
        return (hasChanges, needsRescan)
    }

    /// Recomputes the warnings and logs the new ones.
    private func updateWarnings(names: [String], files: [FileState]) {
        let nameWarnings =
            files.compactMap(fileWarnings.unreachableNamespace)
            + names.compactMap { SourceFileWarnings.misnamed($0, path: filePath(of: $0)) }
        let warnings = nameWarnings + files.flatMap(SourceFileWarnings.ignoredFields)
        let previous = state.withLock { state in
            defer { (state.nameWarnings, state.warnings) = (nameWarnings, warnings) }
            return Set(state.warnings)
        }
        for warning in warnings.filter({ !previous.contains($0) }).prefix(Self.loggedWarningsLimit) {
            logger?.warning("\(PlainText.oneLine(warning))")
        }
    }

    private func filePath(of name: String) -> String { path.hasSuffix("/") ? path + name : "\(path)/\(name)" }

    /// Parses a file if it is new, if it has changed and then stayed the same for one scan, or if `all` is set.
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
                _ = try? changing.read(file, maxBytes: CatalogFile.maxBytes)
                before.changing = changing
                return (before, false)
            }
        }
        var next = TrackedFile(latest: before?.latest ?? FileState(path: file, namespace: kind.namespace))
        do throws(TextFile.ReadError) {
            let bytes = try next.files.readText(file, maxBytes: CatalogFile.maxBytes)
            do throws(CatalogProblem) {
                next.latest.update(
                    to: try SourceFile(
                        parsing: bytes, namespace: kind.namespace, format: kind.format, targetPolicy: targetPolicy))
            } catch {
                next.latest.fail(with: error)
            }
        } catch {
            next.latest.fail(with: CatalogProblem(error.why))
        }
        return (next, true)
    }

    func read(_ file: FileState) -> SourceReading { file.reading }
}
