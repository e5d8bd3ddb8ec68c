import Basics

/// An error in the zone file text of a record's data.
public struct RecordTextError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The field's name, for instance `address` or `TXT string`.
    public var field: String
    /// The invalid text, truncated if long.
    public var value: String
    /// A description of the valid values.
    public var expected: String

    /// An error in one field.
    public init(field: String, value: String, expected: String) {
        self.field = field
        self.value = value
        self.expected = expected
    }

    /// `<field>: "<value>": expected <…>`
    public var description: String { "\(field): \"\(value)\": expected \(expected)" }
}

/// Converts between RDATA and zone file text (RFC 1035 §5.1, and RFC 3597 §5 for unknown types).
///
/// Parsing and formatting round-trip for RDATA that is valid for its type.
public enum RecordText {
    /// The maximum length of RDATA in octets.
    public static let maxLength = 0xffff

    /// Parses the tokens after the type into uncompressed RDATA. `origin` is appended to relative names.
    public static func parse(
        type: RRType, tokens: ArraySlice<TextToken>, origin: OwnerName
    ) throws(RecordTextError) -> [UInt8] {
        if isGeneric(type: type, tokens) { return try parseGeneric(type: type, tokens: tokens.dropFirst()) }
        guard let fields = RDATAForm.fields(of: type) else {
            throw RecordTextError(
                field: "\(type) data", value: tokens.first?.text ?? "", expected: "\\# <length> <hexadecimal digits>")
        }
        var parser = RecordTextParser(type: type, tokens: tokens, origin: origin)
        for field in fields { try parser.read(field) }
        return try parser.finish()
    }

    /// Reads text such as `10 mail.example.`; see `parse(type:tokens:origin:)`.
    public static func parse(type: RRType, text: String, origin: OwnerName = .root) throws(RecordTextError) -> [UInt8] {
        var tokens: [TextToken] = []
        var lexer = MasterFileLexer(Array(text.utf8))
        do {
            _ = try lexer.next(into: &tokens)
        } catch {
            throw RecordTextError(field: "\(type) data", value: text, expected: "balanced quotes and parentheses")
        }
        return try parse(type: type, tokens: tokens[...], origin: origin)
    }

    /// Formats RDATA as text with absolute names. Uses the generic format of RFC 3597 if the RDATA is invalid or has no
    /// type-specific text.
    public static func format(type: RRType, rdata: [UInt8]) -> String {
        guard let fields = RDATAForm.fields(of: type), RDATAForm.isWellFormed(type: type, rdata: rdata) else {
            return formatGeneric(rdata)
        }
        let octets = rdata.span.octets
        var parts: [String] = []
        var at = 0
        for field in fields {
            // The RDATA was validated above, so `fieldEnd` cannot return nil.
            let end = RDATAForm.fieldEnd(field, in: octets, at: at, end: rdata.count, pointersAllowed: false) ?? at
            guard let text = RecordTextFormatter.format(field, rdata[at..<end]) else { return formatGeneric(rdata) }
            if !text.isEmpty { parts.append(text) }
            at = end
        }
        let text = parts.joined(separator: " ")
        // Some RDATA does not round-trip, such as bitmaps with trailing zeros, and needs the generic format.
        return (try? parse(type: type, text: text)) == rdata ? text : formatGeneric(rdata)
    }

    private static let genericMark = Array("\\#".utf8)

    /// Returns whether the tokens use the generic format of RFC 3597. As in BIND, `\#` in a TXT record is a literal `#`
    /// unless a length follows.
    private static func isGeneric(type: RRType, _ tokens: ArraySlice<TextToken>) -> Bool {
        guard let first = tokens.first, !first.isQuoted, first.octets.elementsEqual(genericMark) else { return false }
        return type != .txt || tokens.dropFirst().first.flatMap { NumberText.decimal($0.octets) } != nil
    }

    private static func formatGeneric(_ rdata: [UInt8]) -> String {
        rdata.isEmpty ? "\\# 0" : "\\# \(rdata.count) " + HexText.upper(rdata[...])
    }

    private static func parseGeneric(
        type: RRType, tokens: ArraySlice<TextToken>
    ) throws(RecordTextError) -> [UInt8] {
        guard let first = tokens.first, let count = NumberText.decimal(first.octets, limit: UInt32(maxLength)) else {
            throw RecordTextError(
                field: "RDATA length", value: tokens.first?.text ?? "", expected: "a number up to \(maxLength)")
        }
        let digits = tokens.dropFirst().flatMap(\.octets)
        guard let rdata = HexText.decode(digits), rdata.count == Int(count) else {
            throw RecordTextError(
                field: "RDATA", value: TextToken(octets: digits[...]).text,
                expected: "\(count) bytes in hexadecimal")
        }
        guard RDATAForm.isWellFormed(type: type, rdata: rdata) else {
            throw RecordTextError(
                field: "RDATA", value: TextToken(octets: digits[...]).text,
                expected: "valid \(type) RDATA")
        }
        return rdata
    }
}
