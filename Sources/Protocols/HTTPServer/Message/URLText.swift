import Basics

/// Percent escapes and query strings, RFC 3986 and the form encoding of HTML.
package enum URLText {
    /// The error detail for text that cannot be decoded.
    package static let invalidEncodingDetail = "invalid percent-encoding, or the decoded text is not valid UTF-8"

    /// Decodes percent escapes of a path segment; nil when an escape is truncated or not hexadecimal, or the result is
    /// not UTF-8.
    package static func decodePathSegment(_ text: Substring) -> String? {
        text.utf8.contains(UInt8(ascii: "%")) ? decode(Array(text.utf8)[...], plusIsSpace: false) : String(text)
    }

    /// Name and value pairs of a query in order, decoded; nil when one of them does not decode. Empty pairs are
    /// skipped.
    package static func queryItems(_ query: String) -> [(name: String, value: String)]? {
        var items: [(name: String, value: String)] = []
        var rest: ArraySlice<UInt8> = Array(query.utf8)[...]
        while !rest.isEmpty {
            let pair: ArraySlice<UInt8> = rest.prefix { $0 != UInt8(ascii: "&") }
            rest = rest.dropFirst(pair.count + 1)
            guard !pair.isEmpty else { continue }
            let rawName: ArraySlice<UInt8> = pair.prefix { $0 != UInt8(ascii: "=") }
            guard let name = decode(rawName, plusIsSpace: true),
                let value = decode(pair.dropFirst(rawName.count + 1), plusIsSpace: true)
            else { return nil }
            items.append((name, value))
        }
        return items
    }

    /// Escapes everything but RFC 3986's unreserved characters and ":", so that the result is one path segment.
    package static func encodePathSegment(_ text: String) -> String {
        let out = PercentText.encode(text.utf8) { PercentText.isUnreserved($0) || $0 == UInt8(ascii: ":") }
        return String(decoding: out, as: UTF8.self)
    }

    private struct Malformed: Error {}

    private static func decode(_ bytes: ArraySlice<UInt8>, plusIsSpace: Bool) -> String? {
        guard bytes.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else {
            // `String(validating:as:)` is several times slower.
            if bytes.allSatisfy({ $0 < 0x80 }) { return String(decoding: bytes, as: UTF8.self) }
            return String(validating: bytes, as: UTF8.self)
        }
        let out = try? PercentText.decode(bytes, plusIsSpace: plusIsSpace) { (_) throws(Malformed) in
            throw Malformed()
        }
        return out.flatMap { String(validating: $0, as: UTF8.self) }
    }
}
