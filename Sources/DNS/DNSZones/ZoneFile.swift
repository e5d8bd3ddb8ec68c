import DNSServer
import DNSWire
import Files
import Settings

/// A zone that has been parsed and prepared for serving.
struct ZoneFile: Sendable {
    let origin: OwnerName
    let serial: UInt32
    let warnings: [ZoneFileProblem]
    let served: ServedZone

    /// Prepares the zone, which takes time proportional to its size.
    init(_ zone: Zone, _ view: DNSView) {
        origin = zone.origin
        serial = zone.soa.serial
        warnings = zone.warnings
        served = view.prepare(zone)
    }
}

/// The result of reading one zone's files.
struct ZoneLoadResult: Sendable {
    /// The zone file and the files that it includes.
    private(set) var files = WatchedFiles()
    let zone: Result<ZoneFile, UserError>
    /// The zone's name, even if the file is invalid. Nil if it cannot be determined.
    let apex: OwnerName?
    /// Whether the file was missing in the last scan. It is dropped only if it is still missing in the next one,
    /// because some editors delete a file before writing the new version.
    var isGone = false

    /// Reads and parses the files, or reuses the zone in `known` if their content is unchanged.
    init(_ source: ZoneSource, _ view: DNSView, after known: ZoneLoadResult? = nil) {
        if let known, case .success = known.zone,
            let files = known.files.withSameContent(maxBytes: ZoneFileParser.maxFileBytes)
        {
            self = known
            self.files = files
            isGone = false
            return
        }
        var octets: [UInt8] = []
        do throws(UserError) {
            octets = try source.read(&files)
            let zone = ZoneFile(try source.parse(octets, &files), view)
            self.zone = .success(zone)
            apex = zone.origin
        } catch {
            zone = .failure(error)
            apex = source.zone(ofBroken: octets)
        }
    }
}
