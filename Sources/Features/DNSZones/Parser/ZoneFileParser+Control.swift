import DNSServer
import DNSWire

extension ZoneFileParser {
    /// Parses a `$` directive.
    mutating func readControl(_ tokens: [TextToken], _ open: IncludedFile.Reader) throws(ZoneFileProblem) {
        let name = tokens[0].text.uppercased()
        let last = tokens.last?.text ?? ""
        switch name {
        case "$ORIGIN":
            guard tokens.count == 2 else { throw problem(name, last, "one domain name") }
            try checkTrailingDot(ofApex: tokens[1], field: name)
            origin = try readName(tokens[1], field: name)
            isDefaultOrigin = false
        case "$TTL":
            guard tokens.count == 2 else { throw problem(name, last, "one duration such as 3600 or 1h") }
            defaultTTL = try readTTL(tokens[1], field: name)
        case "$DATE":
            // The time at which a secondary wrote the file. BIND accepts it and ignores it for a primary zone.
            guard tokens.count == 2 else { throw problem(name, last, "one timestamp as YYYYMMDDHHmmSS") }
        case "$INCLUDE": try include(tokens, open)
        case "$GENERATE": try generate(tokens)
        default: throw problem("directive", name, "$ORIGIN, $TTL, $INCLUDE or $GENERATE")
        }
    }

    /// Handles `$INCLUDE file [origin]` (RFC 1035 §5.1). The origin and owner are restored afterwards, but a `$TTL`
    /// persists.
    private mutating func include(_ tokens: [TextToken], _ open: IncludedFile.Reader) throws(ZoneFileProblem) {
        guard (2...3).contains(tokens.count) else {
            throw problem("$INCLUDE", tokens.last?.text ?? "", "a file name and an optional origin")
        }
        guard depth < IncludedFile.maxDepth else {
            throw problem("$INCLUDE", tokens[1].text, "at most \(IncludedFile.maxDepth) levels of nested includes")
        }
        guard files.count < IncludedFile.maxCount else {
            throw problem("$INCLUDE", tokens[1].text, "at most \(IncludedFile.maxCount) files")
        }
        let path = IncludedFile.path(String(decoding: tokens[1].octets, as: UTF8.self), zoneFile: files[0])
        let before = (origin, lastOwner, location)
        if tokens.count == 3 { origin = try readName(tokens[2], field: "$INCLUDE") }
        let octets: [UInt8]
        do {
            octets = try open(path, bytesLeft)
        } catch {
            throw problem("$INCLUDE", path, "a readable file, but it \(error.why)")
        }
        files.append(path)
        location = Location(file: files.count - 1, line: 1)
        depth += 1
        try read(octets, open)
        depth -= 1
        (origin, lastOwner, location) = before
    }

    /// Handles BIND's `$GENERATE range owner [ttl] [class] type data`, which adds one record per number in the range.
    private mutating func generate(_ tokens: [TextToken]) throws(ZoneFileProblem) {
        guard tokens.count >= 5 else {
            throw problem("$GENERATE", tokens.last?.text ?? "", "a range, an owner, a type and its data")
        }
        guard let numbers = GeneratedNumbers(tokens[1].octets) else {
            throw problem("$GENERATE", tokens[1].text, "a range such as 1-254 or 0-10/2")
        }
        guard numbers.count <= Self.maxRecords - contents.recordCount else {
            throw problem("$GENERATE", tokens[1].text, "at most \(Self.maxRecords) records in a zone")
        }
        var rest = tokens[3...]
        let ttl = try readTTLAndClass(&rest)
        let type = try readType(&rest)
        guard rest.count == 1, let data = rest.first else {
            throw problem("$GENERATE", rest.last?.text ?? "", "the data as one token, quoted if it contains spaces")
        }
        let ownerText = try generatedText(tokens[2])
        let dataText = try generatedText(data)
        for number in stride(from: numbers.first, through: numbers.last, by: numbers.step) {
            guard let owner = ownerText.octets(for: number), let data = dataText.octets(for: number) else {
                throw problem("$GENERATE", "\(number)", "a number that fits in 31 bits after adding the offset")
            }
            try count(octets: owner.count + data.count)
            let index = try ownerIndex(TextToken(octets: owner[...]))
            try add(owner: index, type: type, ttl: ttl, rdata: try readData(type, try items(data)[...]))
        }
    }

    private func generatedText(_ token: TextToken) throws(ZoneFileProblem) -> GeneratedText {
        guard let text = GeneratedText(token) else {
            throw problem("$GENERATE", token.text, "$ or ${offset,width,base}, with d, o, x, X, n or N as the base")
        }
        return text
    }

    /// Tokenizes generated RDATA.
    private func items(_ data: [UInt8]) throws(ZoneFileProblem) -> [TextToken] {
        var tokens: [TextToken] = []
        var lexer = MasterFileLexer(data)
        guard (try? lexer.next(into: &tokens)) != nil else {
            throw problem("$GENERATE", TextToken(octets: data[...]).text, "balanced quotes and parentheses")
        }
        return tokens
    }
}
