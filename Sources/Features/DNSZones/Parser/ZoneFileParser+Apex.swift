import DNSServer
package import DNSWire

extension ZoneFileParser {
    /// Returns the owner of a file's SOA record without validating the rest, or nil if there is none. Reads only up to
    /// that record.
    ///
    /// - Parameter origin: The origin until the first `$ORIGIN`.
    package static func apex(_ octets: [UInt8], origin: OwnerName) -> OwnerName? {
        var lexer = MasterFileLexer(octets)
        var origin = origin
        var isDefaultOrigin = true
        var owner: OwnerName?
        func name(_ token: TextToken) -> OwnerName? {
            undottedName(token, origin: origin, isDefaultOrigin: isDefaultOrigin)
                ?? (try? token.ownerName(origin: origin))
        }
        var tokens: [TextToken] = []
        while (try? lexer.next(into: &tokens)) == true {
            guard let first = tokens.first else { continue }
            if first.text.uppercased() == "$ORIGIN" {
                guard tokens.count == 2, let next = name(tokens[1]) else { return nil }
                (origin, isDefaultOrigin) = (next, false)
                continue
            }
            if !lexer.startsWithBlank { owner = name(first) }
            let rest = lexer.startsWithBlank ? tokens[...] : tokens.dropFirst()
            if isSOA(rest) { return owner }
        }
        return nil
    }

    /// Rejects an SOA owner, or a `$ORIGIN` before the SOA record, that lacks its trailing dot. It would move the whole
    /// zone to a name such as `corp.test.corp.test`.
    mutating func checkTrailingDot(ofApex token: TextToken, field: String) throws(ZoneFileProblem) {
        guard contents.soa == nil else { return }
        let actual = try readName(token, field: field)
        let expected = "'\(token.text).' with a trailing dot (without it the name is \(actual))"
        if Self.undottedName(token, origin: origin, isDefaultOrigin: isDefaultOrigin) != nil {
            throw problem(field, token.text, expected)
        }
        // A single label may be intended as a subdomain of the default origin.
        if isDefaultOrigin, Self.relativeName(token, origin: origin) != nil { warn(field, token.text, expected) }
    }

    /// The absolute name that a relative one was evidently meant to be: it repeats the origin, or it has several labels
    /// although the file has not set an origin. Nil for any other name.
    private static func undottedName(_ token: TextToken, origin: OwnerName, isDefaultOrigin: Bool) -> OwnerName? {
        guard let name = relativeName(token, origin: origin) else { return nil }
        return name.isSubdomain(of: origin) || (isDefaultOrigin && name.labelCount > 1) ? name : nil
    }

    /// The labels of a name to which the origin is appended. Nil for an absolute name, for `@` and under the root.
    private static func relativeName(_ token: TextToken, origin: OwnerName) -> OwnerName? {
        guard let written = try? token.ownerName(origin: .root), let actual = try? token.ownerName(origin: origin),
            written != actual, !written.isRoot
        else { return nil }
        return written
    }

    /// Whether the tokens are the TTL, class, type and RDATA of an SOA record. Checking the serial rules out prose that
    /// contains "SOA".
    private static func isSOA(_ tokens: ArraySlice<TextToken>) -> Bool {
        let record = tokens.drop { NumberText.seconds($0.octets) != nil || RRClass(octets: $0.octets) != nil }
        guard let type = record.first, RRType(octets: type.octets) == .soa else { return false }
        return record.dropFirst(3).first.map { NumberText.seconds($0.octets) != nil } ?? false
    }
}
