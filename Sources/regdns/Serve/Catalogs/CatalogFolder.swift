import Catalogs
import FoundationEssentials
import Logging
import Persistence
import RegistryStore
import Synchronization
import TextFiles

/// The folder of `--catalog-files` as a source of registrations: each file has those of one namespace.
///
/// Only names that the folder has lead to a file; a namespace never does, whatever it is called.
final class CatalogFolder: CatalogSource {
    /// A file as it was read last.
    struct Thing: Sendable {
        let path: String
        let namespace: Namespace
        /// The last content that could be used.
        var content: CatalogFile?
        /// What is wrong with the file now.
        var fault: CatalogFile.Fault?

        /// Where something in the file is wrong.
        func place(of fault: CatalogFile.Fault) -> String { path + (fault.place.map { ":" + $0 } ?? "") }
    }

    private struct Known: Sendable {
        var thing: Thing
        var files = FollowedFiles()
        /// The files as they were when a change was seen. They are read when they have not changed since: who writes a
        /// file in parts has ended then.
        var changing: FollowedFiles?
        /// Whether the file was gone when it was looked for. Some editors take one away before they write the next.
        var isGone = false
    }

    private struct State: Sendable {
        var known: [String: Known] = [:]
        /// The folder itself, behind links.
        var trace: FileTrace?
        var follower: FileFollower?
        /// Whether the present call of `follow` has told what there is.
        var isTold = false
        /// Somebody asked for all files to be read again, which has not happened yet.
        var wantsAll = false
        /// Warnings about files whose instances are not served because of the file name.
        var nameWarnings: [String] = []
        /// Those and the warnings about ignored fields, as last logged.
        var warnings: [String] = []
    }

    /// The largest file that is read.
    static let fileOctetsMax = 16 << 20

    private static let directoryRemedy = "pass a readable directory"
    /// The most warnings that are logged after one scan of the directory.
    private static let loggedWarningsLimit = 20

    private let path: String
    private let checks: CatalogFileWarnings
    private let logger: Logger?
    private let state = Mutex(State())

    /// Throws when there is no such folder: files are looked for where the settings say, or nowhere.
    init(_ path: String, checks: CatalogFileWarnings, logger: Logger? = nil) throws(UserError) {
        self.path = path
        self.checks = checks
        self.logger = logger
        do throws(CatalogFault) {
            _ = try Self.names(path)
        } catch {
            throw UserError(
                what: "--catalog-files \(path)", why: error.reason, remedy: Self.directoryRemedy)
        }
    }

    private static func names(_ path: String) throws(CatalogFault) -> [String] {
        if let kind = FileTrace(path)?.kind, kind != .folder { throw CatalogFault("is not a directory") }
        do {
            return try FileManager.default.contentsOfDirectory(atPath: path).sorted()
        } catch {
            throw CatalogFault(TextFile.reason(of: error))
        }
    }

    /// Has all files read again, and an empty folder taken for what it is.
    func reload() {
        let follower = state.withLock { state in
            state.wantsAll = true
            return state.follower
        }
        follower?.lookNow(all: false)
    }

    /// Warnings about files whose instances are not served because of the file name.
    var nameWarnings: [String] { state.withLock { $0.nameWarnings } }

    /// Reads all files once and returns warnings about skipped entries, ignored fields and misnamed files.
    ///
    /// - Throws: for the first file that is broken.
    static func check(_ path: String, checks: CatalogFileWarnings) throws(UserError) -> [String] {
        let folder = try CatalogFolder(path, checks: checks)
        do throws(CatalogFault) {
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

    // MARK: Following

    func follow(_ tell: @escaping @Sendable (CatalogNews<Thing>) -> Void) async throws(CatalogFault) {
        let follower = FileFollower()
        state.withLock { ($0.follower, $0.isTold) = (follower, false) }
        let (faults, fault) = AsyncStream<CatalogFault>.makeStream(bufferingPolicy: .bufferingOldest(1))
        let end = await withTaskGroup(of: CatalogFault?.self) { group in
            group.addTask {
                // It ends with the task, which is how this one is told to.
                try? await follower.run { _ in
                    do throws(CatalogFault) {
                        let (isNews, isSoon) = try self.look()
                        if let things = self.news(isNews) { tell(.all(things)) }
                        return isSoon
                    } catch {
                        fault.yield(error)
                        return false
                    }
                }
                return nil
            }
            group.addTask { await faults.first { _ in true } }
            follower.lookNow(all: false)
            let end = await group.next() ?? nil
            group.cancelAll()
            return end
        }
        if let end { throw end }
    }

    /// What is to be told after a look; each call of `follow` tells all once at least.
    private func news(_ isNews: Bool) -> [String: Thing]? {
        state.withLock { state in
            guard isNews || !state.isTold else { return nil }
            state.isTold = true
            return state.known.mapValues(\.thing)
        }
    }

    /// Reads what changed since it was read last, or all files. Only the follower's thread calls it.
    private func look() throws(CatalogFault) -> (isNews: Bool, isSoon: Bool) {
        let old = state.withLock { $0 }
        let all = old.wantsAll
        let trace = FileTrace(path)
        let names: [String]
        do throws(CatalogFault) {
            names = try Self.names(path)
        } catch {
            throw CatalogFault("\(path) \(error.reason)")
        }
        let kinds = names.compactMap { name in CatalogFile.kind(ofName: name).map { (name: name, kind: $0) } }
        if kinds.isEmpty, !old.known.isEmpty, !all, let trace, let before = old.trace, !trace.isSame(as: before) {
            // What is mounted there may be away.
            throw CatalogFault("\(path) was replaced by an empty directory; restore it, or send SIGHUP to accept it")
        }
        var known: [String: Known] = [:]
        var (isNews, isSoon) = (false, false)
        for (name, kind) in kinds {
            let (next, isRead) = read(name, kind, after: old.known[name], all: all)
            known[name] = next
            isNews = isNews || isRead
            isSoon = isSoon || next.changing != nil
        }
        for (name, gone) in old.known where known[name] == nil {
            guard !all, !gone.isGone else {
                isNews = true
                continue
            }
            known[name] = gone
            known[name]?.isGone = true
            isSoon = true
        }
        state.withLock { state in
            (state.known, state.trace) = (known, trace)
            if all { state.wantsAll = false }
        }
        updateWarnings(names: names, files: known.values.map(\.thing).sorted { $0.path < $1.path })
        return (isNews, isSoon)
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
        _ name: String, _ kind: (namespace: Namespace, format: CatalogFile.Format), after before: Known?, all: Bool
    ) -> (Known, isRead: Bool) {
        let file = filePath(of: name)
        if var before, !all {
            before.isGone = false
            guard before.files.haveChanged else {
                before.changing = nil
                return (before, false)
            }
            guard let changing = before.changing, !changing.haveChanged else {
                var changing = FollowedFiles()
                // What is wrong with it is told when it is read for good.
                _ = try? changing.read(file, maxBytes: Self.fileOctetsMax)
                before.changing = changing
                return (before, false)
            }
        }
        var next = Known(thing: Thing(path: file, namespace: kind.namespace, content: before?.thing.content))
        do throws(TextFile.ReadError) {
            let octets = try next.files.readText(file, maxBytes: Self.fileOctetsMax)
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

    // MARK: Meaning

    func read(_ thing: Thing) -> CatalogReading {
        var reading = CatalogReading(items: thing.content?.items ?? [])
        reading.complaints = (thing.content?.omissions ?? []).map { "\(thing.place(of: $0)): \($0.reason)" }
        if let fault = thing.fault {
            // After a restart the registry may still know what stood there.
            if thing.content == nil { reading.unknown = thing.namespace }
            reading.complaints = [
                "\(thing.place(of: fault)): \(fault.reason); keeping its previous instances until it is fixed"
            ]
        }
        return reading
    }
}
