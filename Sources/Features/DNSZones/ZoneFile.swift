import DNSServer
import DNSWire
import Files
import Settings
import SignedResponses

/// A zone that has been parsed and prepared for serving.
struct ZoneFile: Sendable {
    let origin: OwnerName
    let serial: UInt32
    let warnings: [ZoneFileProblem]
    let served: ServedZone
    /// Whether the file is signed but is served without its signatures, because the registry adds names to the zone.
    let hasUnusedSignatures: Bool

    /// Prepares the zone, which takes time proportional to its size.
    init(_ zone: Zone, _ view: DNSView) {
        origin = zone.origin
        serial = zone.soa.serial
        warnings = zone.warnings
        hasUnusedSignatures = view.isRegistryZone(zone.origin) && zone.isSigned
        var zone = zone
        if hasUnusedSignatures { zone.removeSignatures() }
        served = view.prepare(zone, signatures: zone.presigned)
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
    var isMissing = false

    /// Reads and parses the files, or reuses the zone in `cached` if their content is unchanged.
    init(_ source: ZoneSource, _ view: DNSView, after cached: ZoneLoadResult? = nil) {
        if let cached, case .success = cached.zone,
            let files = cached.files.withSameContent(maxBytes: ZoneFileParser.maxFileBytes)
        {
            self = cached
            self.files = files
            isMissing = false
            return
        }
        var bytes: [UInt8] = []
        do throws(UserError) {
            bytes = try source.read(&files)
            let zone = ZoneFile(try source.parse(bytes, &files), view)
            self.zone = .success(zone)
            apex = zone.origin
        } catch {
            zone = .failure(error)
            apex = source.zone(ofBroken: bytes)
        }
    }
}
