import DNSServer
import Files
import Settings

/// A parsed hosts file, blocklist or allowlist.
struct HostsFile: Sendable {
    /// The setting that names a file. The raw value is the name of that setting.
    enum Role: String, CaseIterable, Sendable {
        case hosts, blocklist, allowlist

        var noun: String { self == .hosts ? "hosts file" : rawValue }
    }

    /// The size limit, in bytes.
    static let maxBytes = 512 << 20

    /// One index for a hosts file, and one for each kind of rule in a list.
    var indexes: [HostsIndex]
    let skipped: SkippedEntries
    /// Whether any entry could be parsed. It may still add no name, as with `localhost`.
    let hasValidEntry: Bool

    /// The number of names or rules.
    var nameCount: Int { indexes.reduce(0) { $0 + $1.nameCount } }
    /// The memory that they use, in bytes.
    var byteCount: Int { indexes.reduce(0) { $0 + $1.byteCount } }

    func hasSameContent(as other: HostsFile) -> Bool {
        indexes.elementsEqual(other.indexes) { $0.hasSameContent(as: $1) }
    }
}

/// Parses a file in chunks, so that its text is never in memory as a whole.
protocol HostsFileParser {
    /// Parses the next chunk of UTF-8 text with LF line endings. A chunk may end anywhere.
    mutating func parse(_ text: [UInt8])
    consuming func finish() -> HostsFile
}

extension HostsFile {
    /// - Throws: If the file is unreadable, or if it has entries and none of them is valid. Such a file has another
    ///   format, or is the error page of a failed download.
    init(reading path: String, as role: Role, plainNames: RuleKind.Scope) throws(UserError) {
        let byteCount = min(FileStatus(path)?.size ?? 0, Self.maxBytes)
        let remedy =
            role == .hosts
            ? "--hosts expects a readable text file with lines such as '192.168.1.10 nas.home.arpa', and --blocklist "
                + "reads lists of domains"
            : "--\(role.rawValue) expects a readable text file in hosts, domain list, Adblock or dnsmasq syntax"
        var parser: any HostsFileParser =
            role == .hosts
            ? HostsParser(path: path, byteCount: byteCount)
            : BlocklistParser(path: path, isAllowlist: role == .allowlist, plainNames: plainNames, byteCount: byteCount)
        var decoder = TextDecoder(invalidBytes: .keep)
        // A crash can leave a file filled with NUL bytes. Nil until a byte has been read.
        var hasOnlyZeros: Bool?
        do throws(TextFile.ReadError) {
            try TextFile.readChunks(path, maxBytes: Self.maxBytes) { chunk throws(TextFile.ReadError) in
                let bytes: [UInt8] = Array(chunk)
                if hasOnlyZeros != false, !bytes.isEmpty { hasOnlyZeros = bytes.allSatisfy { $0 == 0 } }
                parser.parse(try decoder.decode(chunk: bytes, isLast: false))
            }
            parser.parse(try decoder.decode(chunk: [], isLast: true))
        } catch {
            throw UserError(what: "\(role.noun) \(path)", why: error.why, remedy: remedy)
        }
        if hasOnlyZeros == true {
            throw UserError(what: "\(role.noun) \(path)", why: "contains only NUL bytes", remedy: remedy)
        }
        self = parser.finish()
        if !hasValidEntry, let first = skipped.firstEntry {
            let why = "has no valid entry (\(skipped.count) skipped, starting with \(first))"
            throw UserError(what: "\(role.noun) \(path)", why: why, remedy: remedy)
        }
    }
}
