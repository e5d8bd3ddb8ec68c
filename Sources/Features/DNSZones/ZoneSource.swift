import Basics
import DNSServer
import DNSWire
import Files
import Settings

/// A zone file and the zone that it is expected to contain, according to `--zone` or its file name.
struct ZoneSource: Hashable, Sendable {
    let file: String
    /// The initial origin, which applies until the file's `$ORIGIN`. Nil if the file name does not identify a zone.
    let zone: OwnerName?
    /// Whether the file is listed in `--zone`, in which case it must contain exactly that zone.
    let isNamed: Bool

    /// Creates a source for a file in the `--zones` directory.
    init(file: String, zone: OwnerName?) {
        self.file = file
        self.zone = zone
        isNamed = false
    }

    init(_ named: NamedZone) {
        file = named.file
        zone = named.zone
        isNamed = true
    }

    /// Returns the file's content. All of a zone's files are read through `files`, so that changes to them are
    /// detected.
    func read(_ files: inout WatchedFiles) throws(UserError) -> [UInt8] {
        do {
            return try files.readText(file, maxBytes: ZoneFileParser.maxFileBytes)
        } catch {
            throw UserError(
                what: file, why: error.why,
                remedy: isNamed ? "check the path given to --zone" : "fix the file or remove it from the directory")
        }
    }

    /// Parses the zone in `bytes`, reading any files that it includes.
    func parse(_ bytes: [UInt8], _ files: inout WatchedFiles) throws(UserError) -> Zone {
        let found: Zone
        do {
            found = try ZoneFileParser.parse(bytes, file: file, origin: zone ?? .root) {
                path, maxBytes throws(IncludedFile.Unreadable) in
                do throws(TextFile.ReadError) {
                    return try files.readText(path, maxBytes: maxBytes)
                } catch {
                    throw IncludedFile.Unreadable(why: error.why)
                }
            }
        } catch {
            throw UserError(
                error, remedy: isNamed ? "fix the zone file" : "fix the zone file or remove it from the directory")
        }
        if isNamed, let zone, found.origin != zone {
            throw UserError(
                what: file, why: "contains the zone \(found.origin), expected \(zone)",
                remedy: "use --zone \(found.origin.textWithoutFinalDot)=\(file)")
        }
        if zone == nil, found.origin.isRoot {
            throw UserError(
                what: file, why: "cannot determine the zone from the file name, and there is no $ORIGIN",
                remedy: "use --zone NAME=\(file)")
        }
        return found
    }

    /// Returns the zone that an invalid file was meant for, or nil if that cannot be determined.
    func zone(ofBroken bytes: [UInt8]) -> OwnerName? {
        if isNamed { return zone }
        let apex = ZoneFileParser.apex(bytes, origin: zone ?? .root)
        return apex == .root && zone == nil ? nil : apex ?? zone
    }

    /// Returns the error for a zone that another file already defines.
    func duplicateError(zone: OwnerName, owner: ZoneSource) -> UserError {
        UserError(
            what: file, why: "zone \(zone) is already defined in \(owner.file)", remedy: "remove one of the files")
    }
}

extension UserError {
    /// Creates an error for a problem on a line of a zone file.
    init(_ problem: ZoneFileProblem, remedy: String) {
        let value = problem.value.isEmpty ? "missing" : PlainText.quoted(problem.value)
        self.init(
            what: "\(problem.file):\(problem.line)", why: "\(problem.field) is \(value), expected \(problem.expected)",
            remedy: remedy)
    }
}

extension ZoneSource: Comparable {
    /// Files listed in `--zone` sort before those found in the directory.
    static func < (a: ZoneSource, b: ZoneSource) -> Bool {
        if a.isNamed != b.isNamed { return a.isNamed }
        if a.file != b.file { return a.file < b.file }
        return (a.zone ?? .root) < (b.zone ?? .root)
    }
}
