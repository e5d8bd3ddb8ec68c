import DNSServer
import DNSWire
import Files
import FoundationEssentials
import Settings

/// A listing of the `--zones` directory, classified by file name.
struct ZoneDirectory: Sendable {
    let path: String
    /// The flag or variable that configured the directory, for error messages.
    private let settingName: String
    /// The identity of the directory, after resolving symbolic links.
    private let identity: FileStatus?
    private(set) var sources: [ZoneSource] = []
    /// The sorted names of skipped files. Hidden files are omitted, because ConfigMap volumes contain some.
    private(set) var skippedFiles: [String] = []
    /// Whether `--zone` refers to any file in this directory.
    private let hasNamed: Bool

    /// - Parameter locations: The zone settings. Files listed in `--zone` are excluded, so that none is loaded twice.
    init(_ path: String, _ locations: ZoneLocations) throws(UserError) {
        self.path = path
        settingName = locations.directorySetting
        let identity = FileStatus(path)
        self.identity = identity
        let names = try Self.names(path, locations.directorySetting).sorted()
        let namedFiles = Set(locations.named.compactMap { Self.name(of: $0.file, in: identity) })
        hasNamed = !namedFiles.isEmpty
        let kinds = names.filter { !namedFiles.contains($0) }.map { (name: $0, kind: ZoneFileName($0)) }
        let zones = kinds.compactMap { _, kind -> OwnerName? in
            if case .zone(let zone, nil) = kind { zone } else { nil }
        }
        let unambiguousZones = Set(zones)
        for (name, kind) in kinds {
            switch kind {
            // A name like `registry.db` is more likely to be a database than a zone file, so check the content.
            case .zone(let zone, _) where zone.labelCount == 1 && name.hasSuffix(".db") && !containsZone(file(name)):
                skippedFiles.append(name)
            case .zone(let zone, let second):
                // `db.NAME.zone` holds the zone `db.NAME` if another file is named after `NAME`.
                let isSecond = second != nil && unambiguousZones.contains(zone)
                sources.append(ZoneSource(file: file(name), zone: isSecond ? second : zone))
            case .ambiguous: sources.append(ZoneSource(file: file(name), zone: nil))
            case .copy, .other: if !name.hasPrefix(".") { skippedFiles.append(name) }
            }
        }
    }

    private static func names(_ path: String, _ settingName: String) throws(UserError) -> [String] {
        if let kind = FileStatus(path)?.kind, kind != .directory {
            throw UserError(
                what: "\(settingName) \(path)", why: "is not a directory",
                remedy: "pass a directory, or use --zone NAME=\(path) for a single file")
        }
        do {
            return try FileManager.default.contentsOfDirectory(atPath: path)
        } catch {
            throw UserError(
                what: "\(settingName) \(path)", why: TextFile.reason(of: error),
                remedy: "pass a readable directory")
        }
    }

    private func file(_ name: String) -> String { path.hasSuffix("/") ? path + name : path + "/" + name }

    /// Returns the name of `file` within `directory`, or nil if it is in another directory.
    private static func name(of file: String, in directory: FileStatus?) -> String? {
        let start = file.lastIndex(of: "/").map(file.index(after:)) ?? file.startIndex
        let parent = FileStatus(start == file.startIndex ? "." : String(file[..<start]))
        guard let directory, let parent, directory.isSame(as: parent) else { return nil }
        return String(file[start...])
    }

    /// Returns whether a directory with zones was replaced by one without, as happens when a volume is unmounted.
    func wasEmptied(since before: ZoneDirectory) -> Bool {
        guard sources.isEmpty, !before.sources.isEmpty, let identity, let old = before.identity else { return false }
        return !identity.isSame(as: old)
    }

    /// Returns whether both listings have the same file names.
    func hasSameNames(as other: ZoneDirectory) -> Bool {
        sources == other.sources && skippedFiles == other.skippedFiles
    }

    // MARK: Skipped files

    /// The maximum number of skipped files to inspect.
    private static let maxInspectedFiles = 100
    /// The number of bytes read from each inspected file.
    private static let inspectedBytes = 1 << 16

    /// Warnings about skipped files that look like zone files, and about a directory without any.
    var warnings: [UserError] {
        var list = skippedFiles.filter { ZoneFileName($0) == .other }.prefix(Self.maxInspectedFiles).filter {
            containsZone(file($0))
        }
        .map { name in
            UserError(
                what: file(name), why: "looks like a zone file but is skipped because of its name",
                remedy: "rename it to \(name).zone, or add --zone NAME=\(file(name))")
        }
        if sources.isEmpty && !hasNamed {
            list.append(
                UserError(
                    what: "\(settingName) \(path)", why: "contains no zone files",
                    remedy: "name the files NAME.zone, db.NAME or NAME.db, or use --zone NAME=FILE"))
        }
        return list
    }

    /// Whether a regular file has an SOA record in its first `inspectedBytes` bytes.
    private func containsZone(_ file: String) -> Bool {
        guard FileStatus(file)?.kind == .file, let file = OpenFile(file, creating: false) else { return false }
        var decoder = TextDecoder(invalidBytes: .keep)
        guard let text = try? decoder.decode(chunk: file.readPrefix(count: Self.inspectedBytes), isLast: false) else {
            return false
        }
        return ZoneFileParser.apex(text, origin: .root) != nil
    }
}
