import DNSServer
import DNSWire
import TextFiles

/// A zone that the settings or a file's name tell of, and its file.
struct ZoneSource: Hashable, Sendable {
    let file: String
    /// What names in the file are relative to until its `$ORIGIN`. Nil: the file's name does not say.
    let zone: OwnerName?
    /// Whether `--zone` says so: the file may hold no other zone.
    let isNamed: Bool

    /// In a folder of zones.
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

    /// The file's octets. All files that belong to the zone are read through `files`, so that they are followed.
    func read(_ files: inout FollowedFiles) throws(UserError) -> [UInt8] {
        do {
            return try files.readText(file, maxBytes: ZoneFileParser.fileOctetsMax)
        } catch {
            throw UserError(
                what: file, why: error.why,
                remedy: isNamed ? "check the path given to --zone" : "fix the file or remove it from the directory")
        }
    }

    /// The zone that the octets hold, with the files that they include.
    func parse(_ octets: [UInt8], _ files: inout FollowedFiles) throws(UserError) -> Zone {
        let found: Zone
        do {
            found = try ZoneFileParser.parse(octets, file: file, origin: zone ?? .root) {
                path, octetsMax throws(IncludedFile.Unreadable) in
                do throws(TextFile.ReadError) {
                    return try files.readText(path, maxBytes: octetsMax)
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

    /// The zone that a file is for which cannot be used; nil when nobody can say.
    func zone(ofBroken octets: [UInt8]) -> OwnerName? {
        if isNamed { return zone }
        let apex = ZoneFileParser.apex(octets, origin: zone ?? .root)
        return apex == .root && zone == nil ? nil : apex ?? zone
    }

    /// The error of a file whose zone another one has.
    func clash(over zone: OwnerName, with other: ZoneSource) -> UserError {
        UserError(
            what: file, why: "zone \(zone) is already defined in \(other.file)", remedy: "remove one of the files")
    }
}

extension UserError {
    /// A problem on a line of a zone file.
    init(_ problem: ZoneFileProblem, remedy: String) {
        let value = problem.value.isEmpty ? "missing" : PlainText.quoted(problem.value)
        self.init(
            what: "\(problem.file):\(problem.line)", why: "\(problem.field) is \(value), expected \(problem.expected)",
            remedy: remedy)
    }
}

extension ZoneSource: Comparable {
    /// What `--zone` names goes before the folder's.
    static func < (a: ZoneSource, b: ZoneSource) -> Bool {
        if a.isNamed != b.isNamed { return a.isNamed }
        if a.file != b.file { return a.file < b.file }
        return (a.zone ?? .root) < (b.zone ?? .root)
    }
}
