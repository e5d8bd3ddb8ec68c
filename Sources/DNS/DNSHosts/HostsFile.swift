import DNSServer
import Files
import Settings

/// A parsed hosts file.
struct HostsFile: Sendable {
    /// The size limit, in bytes.
    static let maxBytes = 512 << 20

    let index: HostsIndex
    /// The number of addresses and names that were skipped.
    let invalidCount: Int
    /// Messages about the first invalid entries, followed by the number of the others.
    let warnings: [String]
}

extension HostsFile {
    /// Reads a file in chunks, so that its text is never in memory as a whole.
    init(reading path: String) throws(UserError) {
        var decoder = TextDecoder(invalidBytes: .keep)
        var parser = HostsParser(path: path, byteCount: min(FileStatus(path)?.size ?? 0, Self.maxBytes))
        do throws(TextFile.ReadError) {
            try TextFile.readChunks(path, maxBytes: Self.maxBytes) { chunk throws(TextFile.ReadError) in
                parser.parse(try decoder.decode(chunk: Array(chunk), isLast: false))
            }
            parser.parse(try decoder.decode(chunk: [], isLast: true))
        } catch {
            throw UserError(
                what: "hosts file \(path)", why: error.why,
                remedy: "--hosts expects a readable text file with lines such as '192.168.1.10 nas.home.arpa'")
        }
        self = parser.finish()
    }
}
