/// A parsed SSDP datagram (UPnP Device Architecture 2.0, section 1).
struct SSDPMessage: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
        /// An `ssdp:alive` announcement.
        case alive
        /// A response to a search.
        case response
        /// The device stays available, and its next announcements use this boot ID.
        case update(nextBootID: Int64?)
        /// The device is leaving.
        case byebye
    }

    /// Why a datagram is ignored.
    enum ParseError: Error, Hashable, Sendable {
        /// An `M-SEARCH` request, which is valid but irrelevant.
        case search
        /// The datagram is not SSDP or lacks required headers.
        case unusable
    }

    let kind: Kind
    /// The device ID: the text between the first two colons of `USN`.
    let device: String
    /// The advertised device type, service type or device.
    let urn: String
    /// The `LOCATION` URL; empty if it is missing.
    let location: String
    /// How long the announcement is valid, in seconds.
    let maxAge: Int64
    /// Increases each time the device boots; nil if the device does not send it.
    let bootID: Int64?

    /// The longest datagram that is read.
    static let maxBytes = 8_192
    /// The maximum lengths in bytes of an ID, a URN and a URL. No real device exceeds them.
    static let (maxDeviceLength, maxURNLength, maxLocationLength) = (255, 255, 2_048)
    /// Used when `max-age` is missing. It is the minimum that the specification recommends.
    static let maxAgeDefault: Int64 = 1_800
    /// Caps `max-age` so that a failed device does not stay registered indefinitely.
    static let maxAgeLongest: Int64 = 86_400

    /// Parses a datagram. Case, spacing and line endings vary between devices and are tolerated; required headers must
    /// be present.
    init(_ datagram: [UInt8]) throws(ParseError) {
        guard datagram.count <= Self.maxBytes else { throw .unusable }
        var lines = datagram.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)[...]
        // Text after the last newline is a truncated line.
        lines.removeLast()
        let isNotify: Bool
        let start = lines.popFirst().map { String(decoding: Self.visible($0), as: UTF8.self) } ?? ""
        switch start.uppercased().split(separator: " ") {
        case ["NOTIFY", "*", "HTTP/1.1"], ["NOTIFY", "*", "HTTP/1.0"]: isNotify = true
        case ["M-SEARCH", "*", "HTTP/1.1"], ["M-SEARCH", "*", "HTTP/1.0"]: throw .search
        case let tokens where ["HTTP/1.1", "HTTP/1.0"].contains(tokens.first) && tokens.dropFirst().first == "200":
            isNotify = false
        default: throw .unusable
        }
        let fields = Self.fields(lines)
        kind = isNotify ? try Self.kind(fields) : .response
        urn = fields[isNotify ? "nt" : "st"] ?? ""
        let parts = (fields["usn"] ?? "").utf8.split(
            separator: UInt8(ascii: ":"), maxSplits: 2, omittingEmptySubsequences: false)
        device = parts.count > 1 ? String(decoding: parts[1], as: UTF8.self) : ""
        location = fields["location"] ?? ""
        maxAge = fields["cache-control"].flatMap(Self.maxAge) ?? Self.maxAgeDefault
        bootID = fields["bootid.upnp.org"].flatMap { Int64($0) }
        guard !device.isEmpty, device.utf8.count <= Self.maxDeviceLength, !urn.isEmpty,
            urn.utf8.count <= Self.maxURNLength,
            location.utf8.count <= Self.maxLocationLength
        else { throw .unusable }
    }

    private static func kind(_ fields: [String: String]) throws(ParseError) -> Kind {
        switch fields["nts"]?.lowercased() {
        case "ssdp:alive": .alive
        case "ssdp:update": .update(nextBootID: fields["nextbootid.upnp.org"].flatMap { Int64($0) })
        case "ssdp:byebye": .byebye
        default: throw .unusable
        }
    }

    /// The headers that are read. Most datagrams are irrelevant, so other headers are skipped without being decoded.
    private static let names = [
        "nt", "st", "nts", "usn", "location", "cache-control", "bootid.upnp.org", "nextbootid.upnp.org",
    ].map { (text: $0, bytes: Array($0.utf8)) }

    /// Returns the known headers up to the empty line. The first of duplicate headers wins.
    private static func fields(_ lines: ArraySlice<ArraySlice<UInt8>>) -> [String: String] {
        var fields: [String: String] = [:]
        for line in lines {
            let line = visible(line)
            if line.isEmpty { break }
            guard let colon = line.firstIndex(of: UInt8(ascii: ":")) else { continue }
            let name = trimmed(line[..<colon])
            guard let known = names.first(where: { isSame($0.bytes, name) })?.text, fields[known] == nil else {
                continue
            }
            fields[known] = String(decoding: trimmed(line[(colon + 1)...]), as: UTF8.self)
        }
        return fields
    }

    /// Returns a line up to its first control character other than tab.
    private static func visible(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        line.prefix { $0 >= 0x20 && $0 != 0x7f || $0 == UInt8(ascii: "\t") }
    }

    private static func trimmed(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        func isSpace(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
        var rest = text.drop(while: isSpace)
        while let last = rest.last, isSpace(last) { rest.removeLast() }
        return rest
    }

    /// Compares `name` case-insensitively with `lowercase`, which has no uppercase letters.
    private static func isSame(_ lowercase: [UInt8], _ name: ArraySlice<UInt8>) -> Bool {
        lowercase.count == name.count
            && zip(lowercase, name).allSatisfy { $0 == ((0x41...0x5a).contains($1) ? $1 | 0x20 : $1) }
    }

    /// Returns the seconds in a value such as `no-cache, max-age = 60`; nil if there is no valid `max-age`.
    private static func maxAge(_ text: String) -> Int64? {
        for directive in text.split(separator: ",") {
            let parts = directive.filter { $0 != " " && $0 != "\t" && $0 != "\"" }.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].lowercased() == "max-age" else { continue }
            let digits = parts[1]
            guard !digits.isEmpty, digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }
            // Treat overflow as the maximum.
            return min(Int64(digits) ?? maxAgeLongest, maxAgeLongest)
        }
        return nil
    }
}
