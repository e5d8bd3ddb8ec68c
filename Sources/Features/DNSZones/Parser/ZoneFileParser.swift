package import DNSServer
package import DNSWire

/// A BIND-compatible parser for zone files in master format (RFC 1035 §5, RFC 2308 §4, RFC 3597 §5).
///
/// It supports `$ORIGIN`, `$TTL`, `$INCLUDE`, `$GENERATE`, `@`, relative names, blank owners, time units, TTL and class
/// in either order, parentheses, quotes, comments, escapes and unknown types. Out-of-zone records are skipped with a
/// warning. The first error rejects the whole zone. O(length).
package struct ZoneFileParser {
    /// The maximum size of a zone in bytes, including included files and generated text.
    package static let maxFileBytes = 256 << 20
    /// The maximum number of records in a zone.
    package static let maxRecords = 4_000_000
    /// The maximum number of warnings reported per zone.
    package static let maxWarnings = 100
    /// TTLs have 31 bits (RFC 2181 §8).
    static let maxTTL: UInt32 = 0x7fff_ffff

    /// A source location.
    struct Location: Hashable {
        /// The index in `files`.
        var file: Int
        /// The one-based line number.
        var line: Int
    }

    /// The paths of all opened files, starting with the zone file.
    var files: [String]
    /// The location of the current entry.
    var location = Location(file: 0, line: 1)
    var contents = ZoneFileContents()
    var warnings: [ZoneFileProblem] = []
    var origin: OwnerName
    /// True until the first `$ORIGIN`, while `origin` comes from the file name or the caller.
    var isDefaultOrigin = true
    /// The TTL for records without one, from `$TTL` or else from the SOA's MINIMUM.
    var defaultTTL: UInt32?
    private var lastTTL: UInt32?
    /// The index in `contents.owners` of the previous record's owner, which a blank owner repeats.
    var lastOwner: Int?
    /// The current nesting depth of includes.
    var depth = 0
    private var bytesRead = 0

    private init(file: String, origin: OwnerName) {
        files = [file]
        self.origin = origin
    }

    /// Parses a zone file. `file` is its path, and `open` reads included files.
    ///
    /// Until a `$ORIGIN`, names are relative to `origin` or, if that is nil, to the file's name:
    /// `zones/example.test.zone` holds `example.test`.
    package static func parse(
        _ octets: [UInt8], file: String, origin: OwnerName? = nil, open: IncludedFile.Reader = IncludedFile.none
    ) throws(ZoneFileProblem) -> Zone {
        var parser = ZoneFileParser(file: file, origin: origin ?? Self.origin(ofFile: file))
        parser.contents = ZoneFileContents(fileBytes: octets.count)
        try parser.read(octets, open)
        return try parser.finish()
    }

    /// Returns the zone that a file is named after, or the root if there is none.
    static func origin(ofFile file: String) -> OwnerName {
        if case .zone(let zone, _) = ZoneFileName(file) { return zone }
        return .root
    }

    /// Parses the entries of the file that `location` refers to.
    mutating func read(_ octets: [UInt8], _ open: IncludedFile.Reader) throws(ZoneFileProblem) {
        try count(octets: octets.count)
        let file = location.file
        var lexer = MasterFileLexer(octets)
        var tokens: [TextToken] = []
        while try next(&lexer, into: &tokens) {
            location = Location(file: file, line: lexer.line)
            try readEntry(tokens, startsWithBlank: lexer.startsWithBlank, open)
        }
    }

    /// The number of bytes left before the size limit.
    var bytesLeft: Int { Self.maxFileBytes - bytesRead }

    /// Counts bytes that were read or generated, and throws if they exceed the size limit.
    mutating func count(octets: Int) throws(ZoneFileProblem) {
        guard octets <= bytesLeft else {
            throw problem("zone size", "\(bytesRead + octets) bytes", "at most \(Self.maxFileBytes)")
        }
        bytesRead += octets
    }

    private func next(
        _ lexer: inout MasterFileLexer, into tokens: inout [TextToken]
    ) throws(ZoneFileProblem) -> Bool {
        do {
            return try lexer.next(into: &tokens)
        } catch {
            switch error {
            case .openQuote(let line): throw problem("entry", "\"", "a closing quote on the same line", line: line)
            case .unbalancedParenthesis(let line): throw problem("entry", "(", "balanced parentheses", line: line)
            case .tooManyItems(let line):
                let limit = MasterFileLexer.maxItems
                throw problem("token count", "\(limit + 1)", "at most \(limit) per record", line: line)
            }
        }
    }

    private mutating func readEntry(
        _ tokens: [TextToken], startsWithBlank: Bool, _ open: IncludedFile.Reader
    ) throws(ZoneFileProblem) {
        guard let first = tokens.first else { return }
        if !startsWithBlank, !first.isQuoted, first.octets.first == UInt8(ascii: "$") {
            return try readControl(tokens, open)
        }
        var rest = tokens[...]
        var owner = lastOwner
        if !startsWithBlank {
            owner = try ownerIndex(first)
            rest = rest.dropFirst()
        }
        guard let owner else { throw problem("owner", "", "a name (the first record must not be indented)") }
        lastOwner = owner
        let ttl = try readTTLAndClass(&rest)
        let type = try readType(&rest)
        if type == .soa, !startsWithBlank { try checkTrailingDot(ofApex: first, field: "SOA owner") }
        try add(owner: owner, type: type, ttl: ttl, rdata: try readData(type, rest))
    }

    func readData(_ type: RRType, _ tokens: ArraySlice<TextToken>) throws(ZoneFileProblem) -> [UInt8] {
        do {
            return try RecordText.parse(type: type, tokens: tokens, origin: origin)
        } catch {
            throw problem(error.field, error.value, error.expected)
        }
    }

    /// Consumes a record type from `tokens`.
    func readType(_ tokens: inout ArraySlice<TextToken>) throws(ZoneFileProblem) -> RRType {
        guard let token = tokens.popFirst() else { throw problem("type", "", "a record type") }
        guard !token.isQuoted, let type = RRType(octets: token.octets) else {
            throw problem("type", token.text, "a record type, a TTL or class IN")
        }
        guard !type.isMeta else { throw problem("type", token.text, "a record type, not a query type or meta type") }
        return type
    }

    /// Returns the owner's index. It checks the previous owner first, because its entries are usually adjacent.
    mutating func ownerIndex(_ token: TextToken) throws(ZoneFileProblem) -> Int {
        let name = try readName(token, field: "owner")
        if let lastOwner, contents.owners[lastOwner].name == name { return lastOwner }
        return contents.index(of: name)
    }

    func readName(_ token: TextToken, field: String) throws(ZoneFileProblem) -> OwnerName {
        do {
            return try token.ownerName(origin: origin)
        } catch {
            throw problem(field, token.text, "a domain name (\(error))")
        }
    }

    /// Consumes an optional TTL and an optional class, in either order.
    mutating func readTTLAndClass(_ tokens: inout ArraySlice<TextToken>) throws(ZoneFileProblem) -> UInt32? {
        var ttl: UInt32?
        var hasClass = false
        while let token = tokens.first, !token.isQuoted, let first = token.octets.first {
            // A token that starts with a digit is a TTL.
            if ttl == nil, first &- 0x30 < 10 {
                ttl = try readTTL(token, field: "TTL")
            } else if !hasClass, let rrClass = RRClass(octets: token.octets) {
                guard rrClass == .in else { throw problem("class", token.text, "IN") }
                hasClass = true
            } else {
                break
            }
            tokens.removeFirst()
        }
        return ttl
    }

    mutating func readTTL(_ token: TextToken, field: String) throws(ZoneFileProblem) -> UInt32 {
        let expected = "at most \(Self.maxTTL) seconds, as a number or a duration such as 1h30m"
        guard let seconds = NumberText.seconds(token.octets) else { throw problem(field, token.text, expected) }
        guard seconds <= Self.maxTTL else {
            // A TTL with its top bit set is treated as 0 (RFC 2181 §8).
            warn(field, token.text, expected + "; using 0")
            return 0
        }
        return seconds
    }

    mutating func add(owner: Int, type: RRType, ttl: UInt32?, rdata: [UInt8]) throws(ZoneFileProblem) {
        guard contents.recordCount < Self.maxRecords else {
            throw problem("zone size", "\(contents.recordCount + 1) records", "at most \(Self.maxRecords)")
        }
        var ttl = ttl ?? defaultTTL ?? lastTTL
        if type == .soa, ttl == nil, let soa = try? SOAData(rdata: rdata) {
            // BIND's rule for files that predate `$TTL`.
            defaultTTL = min(soa.minimum, Self.maxTTL)
            ttl = defaultTTL
        }
        guard let ttl else { throw problem("TTL", "", "a TTL on the record or an earlier $TTL") }
        lastTTL = ttl
        if type == .soa {
            try addSOA(owner: contents.owners[owner].name, ttl: ttl, rdata: rdata)
        } else {
            contents.add(owner: owner, type: type, ttl: ttl, rdata: rdata, at: location)
        }
    }

    /// Sets the zone's SOA. An identical second one is tolerated, because zone transfers and exports end with it.
    private mutating func addSOA(owner: OwnerName, ttl: UInt32, rdata: [UInt8]) throws(ZoneFileProblem) {
        guard let known = contents.soa else {
            contents.soa = (try? SOAData(rdata: rdata)).map { (owner, Zone.SOA($0, ttl: ttl), rdata) }
            return
        }
        let isSame = RDATA.canonical(type: .soa, rdata) == RDATA.canonical(type: .soa, known.rdata)
        if !owner.isSubdomain(of: known.origin) {
            warn("owner", owner.description, "a name in the zone \(known.origin); skipping its records")
        } else if owner == known.origin, isSame {
            warn("type", "SOA", "only one SOA record; skipping the identical copy")
        } else {
            throw problem("type", "SOA", "only one SOA record per zone")
        }
    }
}

extension ZoneFileParser {
    /// Creates a problem in the current file, at `line` or else at the current entry.
    func problem(_ field: String, _ value: String, _ expected: String, line: Int? = nil) -> ZoneFileProblem {
        problem(field, value, expected, at: Location(file: location.file, line: line ?? location.line))
    }

    func problem(_ field: String, _ value: String, _ expected: String, at location: Location) -> ZoneFileProblem {
        let file = files[location.file]
        // A zone can include any file that the server can read, so don't leak text from outside its folder into logs or
        // status.
        let isShown = location.file == 0 || value.isEmpty || IncludedFile.isBeside(files[0], file)
        return ZoneFileProblem(
            file: file, line: location.line, field: field, value: isShown ? value : "…", expected: expected)
    }

    mutating func warn(_ field: String, _ value: String, _ expected: String, at location: Location? = nil) {
        guard warnings.count < Self.maxWarnings else { return }
        warnings.append(problem(field, value, expected, at: location ?? self.location))
    }
}
