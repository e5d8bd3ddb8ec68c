/// Headers in their original order, with lowercase names.
package typealias HeaderFields = [(name: String, value: String)]

extension HeaderFields {
    func first(name: String) -> String? { first { $0.name == name }?.value }
}

/// The received headers of a request, a response or trailers, validated as in RFC 9113 §8.2 and §8.3.
///
/// nghttp2's own validation rejects requests that etcd serves, such as those of its 3.5.0 client, whose `:authority`
/// starts with `#`.
struct HeaderBlock {
    private(set) var method: String?
    private(set) var scheme: String?
    private(set) var authority: String?
    private(set) var path: String?
    private(set) var status: String?
    /// The headers other than the pseudo-headers.
    private(set) var fields: HeaderFields = []
    private(set) var contentType: String?
    private(set) var contentLength: Int?
    /// The total length of all names and values.
    private(set) var textBytes = 0
    private var pseudoHeaderCount = 0
    private var isMalformed = false
    private var hasTransferCodings = false

    /// The header list size as defined by RFC 9113 §6.5.2.
    var listBytes: Int { textBytes + 32 * (pseudoHeaderCount + fields.count) }

    var isRequest: Bool {
        guard !isMalformed, !hasTransferCodings, status == nil, let method else { return false }
        if let path { return !path.isEmpty && scheme != nil && method != "CONNECT" }
        return method == "CONNECT" && authority != nil && scheme == nil
    }

    var isResponse: Bool { !isMalformed && status != nil && pseudoHeaderCount == 1 }
    var isInformational: Bool { status?.utf8.count == 3 && status?.utf8.first == UInt8(ascii: "1") }
    var isTrailers: Bool { !isMalformed && pseudoHeaderCount == 0 }

    /// - Parameter isValidName: Whether the name is a lowercase token, which may start with a colon.
    mutating func add(name: String, value: String, isValidName: Bool) {
        textBytes += name.utf8.count + value.utf8.count
        let isValid = name.utf8.first == UInt8(ascii: ":") ? addPseudoHeader(name, value) : addField(name, value)
        if !isValid || !isValidName { isMalformed = true }
    }

    /// Returns false if the header is invalid.
    private mutating func addPseudoHeader(_ name: String, _ value: String) -> Bool {
        pseudoHeaderCount += 1
        let bytes = value.utf8Span.span
        for index in bytes.indices where bytes[index] <= 0x20 || bytes[index] == 0x7f { return false }
        var other: String? = value
        // Matching the length first avoids most string comparisons.
        switch name.utf8.count {
        case 5 where name == ":path": swap(&path, &other)
        case 7 where name == ":method": swap(&method, &other)
        case 7 where name == ":scheme": swap(&scheme, &other)
        case 7 where name == ":status": swap(&status, &other)
        case 10 where name == ":authority": swap(&authority, &other)
        default: return false
        }
        return other == nil && fields.isEmpty
    }

    /// Returns false if the header is invalid.
    private mutating func addField(_ name: String, _ value: String) -> Bool {
        if fields.isEmpty { fields.reserveCapacity(4) }
        fields.append((name, value))
        let bytes = value.utf8Span.span
        for index in bytes.indices where bytes[index] == 0 || bytes[index] == 10 || bytes[index] == 13 { return false }
        switch name.utf8.count {
        case 2 where name == "te":
            if value != "trailers" { hasTransferCodings = true }
        case 12 where name == "content-type":
            if contentType == nil { contentType = value }
        case 14 where name == "content-length":
            // `Int` also accepts a sign.
            guard let length = Int(value), bytes[0] >= UInt8(ascii: "0"), length == contentLength ?? length else {
                return false
            }
            contentLength = length
        case 7 where name == "upgrade", 10 where name == "connection" || name == "keep-alive",
            16 where name == "proxy-connection", 17 where name == "transfer-encoding":
            return false
        default:
            break
        }
        return true
    }
}
