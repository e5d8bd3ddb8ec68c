import Basics
import Catalog
import Files
import FoundationEssentials
import JSON
import Settings

/// The validated entries of the files that `regdns apply` is given.
struct CatalogInput {
    private(set) var items: [ApplyItem] = []
    /// Every mistake, each with its file and line.
    private(set) var problems: [String] = []
    /// The files in the directories that are not catalog files.
    private(set) var skippedFiles: [String] = []
    /// Where each instance and policy is listed.
    private var locations: [ApplyItem.Identity: String] = [:]
    /// The files and directories that were read, by inode, so that links and overlapping paths add nothing twice.
    private var visited: [UInt64: [FileStatus]] = [:]

    /// Throws for a path that has no file to read. Applying the rest would prune what that path should have had.
    init(paths: [String]) async throws(UserError) {
        for path in paths {
            let files: [String] = FileStatus(path)?.kind == .directory && path != "-" ? try files(in: path) : [path]
            guard !files.isEmpty else {
                throw UserError(what: path, why: "has no .yaml, .yml or .json file", remedy: "check the path")
            }
            for file in files where file == "-" || isFirstVisit(file) {
                let format = CatalogFile.Format(fileName: String(file.split(separator: "/").last ?? ""))
                read(try await Self.content(of: file), format: format, name: file == "-" ? "standard input" : file)
            }
        }
    }

    func lists(_ item: ApplyItem) -> Bool { locations[item.identity] != nil }

    // MARK: Files

    /// - Parameter parents: The directories that lead to this one, to which a link must not lead back.
    private mutating func files(in directory: String, below parents: [FileStatus] = []) throws(UserError) -> [String] {
        guard let own = FileStatus(directory), !parents.contains(where: own.isSame) else { return [] }
        let names: [String]
        do {
            names = try FileManager.default.contentsOfDirectory(atPath: directory)
        } catch {
            throw UserError(what: directory, why: TextFile.reason(of: error), remedy: "check the path")
        }
        var found: [String] = []
        for name in names.sorted() where !name.hasPrefix(".") {
            let path: String = directory.hasSuffix("/") ? directory + name : "\(directory)/\(name)"
            guard let kind = FileStatus(path)?.kind else {
                throw UserError(what: path, why: "is a broken link or cannot be read", remedy: "fix or remove it")
            }
            if kind == .directory {
                found += try files(in: path, below: parents + [own])
            } else if CatalogFile.Format(fileName: name) != nil {
                found.append(path)
            } else {
                skippedFiles.append(path)
            }
        }
        return found
    }

    private mutating func isFirstVisit(_ path: String) -> Bool {
        guard let status = FileStatus(path) else { return true }
        guard visited[status.number]?.contains(where: status.isSame) != true else { return false }
        visited[status.number, default: []].append(status)
        return true
    }

    private static func content(of path: String) async throws(UserError) -> [UInt8] {
        let (name, remedy): (String, String) = (path == "-" ? "standard input" : path, "check the path")
        do {
            guard path == "-" || FileStatus(path)?.kind == .pipe else {
                return try TextFile.utf8(path, maxBytes: CatalogFile.maxBytes, invalidBytes: .keep)
            }
            let stream: StreamFile = path == "-" ? .standardInput : try StreamFile.reading(path)
            var bytes: [UInt8] = []
            while bytes.count <= CatalogFile.maxBytes {
                let chunk: [UInt8] = try await stream.read()
                guard !chunk.isEmpty else { return try TextDecoder.decode(bytes, invalidBytes: .keep) }
                bytes += chunk
            }
            throw TextFile.ReadError(why: "is too large (the limit is \(CatalogFile.maxBytes) bytes)")
        } catch let error as StreamFile.Failure {
            throw UserError(what: name, why: "cannot be read: \(error.why)", remedy: remedy)
        } catch {
            throw UserError(what: name, why: (error as? TextFile.ReadError)?.why ?? "cannot be read", remedy: remedy)
        }
    }

    // MARK: Entries

    /// - Parameter format: Nil if the name does not show it.
    private mutating func read(_ bytes: [UInt8], format: CatalogFile.Format?, name: String) {
        var found: [CatalogProblem] = []
        do throws(CatalogProblem) {
            let detected: CatalogFile.Format = format ?? ((try? JSONText.compact(bytes)) == nil ? .yaml : .json)
            let file = try CatalogFile(parsing: bytes, format: detected)
            found = file.problems
            for item in file.instances ?? [] {
                found += add(item, in: name) { problems throws(CatalogProblem) in
                    let instance = try CatalogInstance(applying: item.value, problems: &problems)
                    return .init(service: instance.service, instance: (instance.id, instance.endpoint))
                }
            }
            for item in file.policies ?? [] {
                found += add(item, in: name) { _ throws(CatalogProblem) in
                    .init(service: try CatalogPolicy(item.value).service)
                }
            }
        } catch {
            found = [error]
        }
        // Every entry that uses an anchor repeats its mistake.
        var seen: Set<CatalogProblem> = []
        problems += found.filter { seen.insert($0).inserted }.map { "\($0.location(in: name)): \($0.error)" }
    }

    /// Returns the entry's problems.
    private mutating func add(
        _ entry: CatalogFile.Item, in file: String,
        _ decode: (inout [CatalogProblem]) throws(CatalogProblem) -> ApplyItem
    ) -> [CatalogProblem] {
        var problems: [CatalogProblem] = []
        do throws(CatalogProblem) {
            var item: ApplyItem = try decode(&problems)
            if let earlier = locations[item.identity] {
                let id: String = entry.value.member("instance_id")?.stringValue.map { " (instance_id \($0))" } ?? ""
                throw CatalogProblem("duplicate \(item.name)\(id); remove it, or the one at \(earlier)")
            }
            let location: String = "\(file):\(entry.location)"
            item.entry = (entry.value.serialized(), location)
            locations[item.identity] = location
            items.append(item)
        } catch {
            problems.append(error)
        }
        return problems.map(entry.locating)
    }
}
