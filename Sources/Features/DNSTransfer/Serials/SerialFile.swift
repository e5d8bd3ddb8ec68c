import DNSWire
import Files
import Settings

/// The file `zone-serials` in the data directory. Each line has a zone and a ceiling: a serial that is at least as high
/// as any that this node has issued for the zone.
struct SerialFile: Sendable {
    let path: String

    private static let maxBytes = 16 << 20

    init(directory: String) { path = directory + "/zone-serials" }

    /// Returns the ceilings, or none if the file does not exist.
    func read() throws(UserError) -> [OwnerName: Serial] {
        guard FileStatus(path) != nil else { return [:] }
        let remedy = "fix or delete the file; without it, the serials restart from the clock"
        let bytes: [UInt8]
        do {
            bytes = try TextFile.read(path, maxBytes: Self.maxBytes)
        } catch {
            throw UserError(what: path, why: error.why, remedy: remedy)
        }
        var ceilings: [OwnerName: Serial] = [:]
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false)
        for (index, line) in lines.enumerated() where !line.isEmpty {
            let words = line.split(separator: " ")
            guard words.count == 2, let apex = try? OwnerName(String(words[0])), let serial = UInt32(words[1]) else {
                throw UserError(
                    what: "\(path):\(index + 1)", why: "\"\(line.prefix(80))\" is not a zone followed by a serial",
                    remedy: remedy)
            }
            ceilings[apex] = Serial(serial)
        }
        return ceilings
    }

    /// Replaces the file atomically, and blocks until it is on disk.
    func write(_ ceilings: [OwnerName: Serial]) throws(DurableFile.Failure) {
        guard FileStatus(path) != nil || OpenFile(path, creating: true) != nil else {
            throw DurableFile.Failure("cannot create the file")
        }
        try DurableFile.replace(path, with: Array(ceilings.map { "\($0.key) \($0.value)\n" }.sorted().joined().utf8))
    }
}
