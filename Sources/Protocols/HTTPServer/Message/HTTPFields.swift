import NIOCore

/// An HTTP header name. It is written as spelled here and looked up case-insensitively.
package struct HeaderName: Hashable, Sendable {
    package let text: String

    package init(_ text: String) { self.text = text }
}

extension HeaderName {
    package static let accept = HeaderName("Accept")
    package static let acceptEncoding = HeaderName("Accept-Encoding")
    package static let allow = HeaderName("Allow")
    package static let authorization = HeaderName("Authorization")
    package static let cacheControl = HeaderName("Cache-Control")
    package static let contentEncoding = HeaderName("Content-Encoding")
    package static let contentType = HeaderName("Content-Type")
    package static let cookie = HeaderName("Cookie")
    package static let entityTag = HeaderName("ETag")
    package static let forwardedHost = HeaderName("X-Forwarded-Host")
    package static let host = HeaderName("Host")
    package static let ifNoneMatch = HeaderName("If-None-Match")
    package static let location = HeaderName("Location")
    package static let origin = HeaderName("Origin")
    package static let retryAfter = HeaderName("Retry-After")
    package static let secFetchSite = HeaderName("Sec-Fetch-Site")
    package static let server = HeaderName("Server")
    package static let vary = HeaderName("Vary")
    package static let xContentTypeOptions = HeaderName("X-Content-Type-Options")
}

/// The headers of a request or response.
///
/// Request headers stay as raw bytes and are converted to strings only on lookup.
package struct HTTPFields: Equatable, Sendable, ExpressibleByDictionaryLiteral {
    /// The byte ranges of one header in a request head.
    struct FieldRange: Sendable {
        let name: Range<Int>
        let value: Range<Int>
    }

    /// A struct, because arrays of tuples are more expensive to release.
    struct Field: Sendable {
        let name: String
        let value: String

        func isNamed(_ other: HeaderName) -> Bool {
            // Comparing the lengths first avoids creating most of the spans.
            name.utf8.count == other.text.utf8.count && HeaderBytes.isSame(name.utf8Span.span, other.text.utf8Span.span)
        }
    }

    /// Headers added in code: those of a response, or of a request built by a test.
    private(set) var written: [Field]
    private var received: Received?

    /// The raw headers of a parsed request. It is a class because it is copied more often than read.
    private final class Received: Sendable {
        let buffer: ByteBuffer
        let fieldRanges: [FieldRange]

        init(_ buffer: ByteBuffer, _ fieldRanges: [FieldRange]) {
            self.buffer = buffer
            self.fieldRanges = fieldRanges
        }

        func isNamed(_ name: HeaderName, _ range: FieldRange) -> Bool {
            let buffer = buffer
            return HeaderBytes.isSame(buffer.readableBytesUInt8Span.extracting(range.name), name.text.utf8Span.span)
        }

        func text(_ range: Range<Int>) -> String {
            buffer.getString(at: buffer.readerIndex + range.lowerBound, length: range.count) ?? ""
        }
    }

    package init() { written = [] }

    package init(dictionaryLiteral fields: (HeaderName, String)...) {
        written = fields.map { Field(name: $0.0.text, value: $0.1) }
    }

    /// - Parameter fieldRanges: Ranges relative to the buffer's readable bytes.
    init(_ buffer: ByteBuffer, _ fieldRanges: [FieldRange]) {
        written = []
        received = Received(buffer, fieldRanges)
    }

    /// The size of the buffer that holds a request's headers, in bytes.
    var receivedBytes: Int { received?.buffer.readableBytes ?? 0 }

    /// The value of a header. Repeated headers are joined with commas.
    package subscript(_ name: HeaderName) -> String? {
        get {
            var found: String?
            for field in written where field.isNamed(name) {
                found = found.map { "\($0), \(field.value)" } ?? field.value
            }
            guard let received else { return found }
            for range in received.fieldRanges
            where range.name.count == name.text.utf8.count && received.isNamed(name, range) {
                let value = received.text(range.value)
                found = found.map { "\($0), \(value)" } ?? value
            }
            return found
        }
        set {
            if received != nil { self = HTTPFields(all) }
            written.removeAll { $0.isNamed(name) }
            if let newValue { append(name, newValue) }
        }
    }

    /// Passes the bytes of `self[name]` to `body`, usually without creating a string. Returns nil if there is no such
    /// header.
    func withValue<Result>(of name: HeaderName, _ body: (Span<UInt8>) -> Result) -> Result? {
        guard written.isEmpty, let received else { return self[name].map { body($0.utf8Span.span) } }
        var value: Range<Int>?
        for range in received.fieldRanges
        where range.name.count == name.text.utf8.count && received.isNamed(name, range) {
            guard value == nil else { return self[name].map { body($0.utf8Span.span) } }
            value = range.value
        }
        guard let value else { return nil }
        let buffer = received.buffer
        return body(buffer.readableBytesUInt8Span.extracting(value))
    }

    /// Tests the bytes of the first header with this name, without creating a string. Returns false if there is none.
    func first(_ name: HeaderName, satisfies test: (Span<UInt8>) -> Bool) -> Bool {
        for field in written where field.isNamed(name) {
            return test(field.value.utf8Span.span)
        }
        guard let received, let range = received.fieldRanges.first(where: { received.isNamed(name, $0) }) else {
            return false
        }
        let bytes = received.buffer
        return test(bytes.readableBytesUInt8Span.extracting(range.value))
    }

    /// Appends a header without replacing others of the same name.
    package mutating func append(_ name: HeaderName, _ value: String) {
        // A response has about five headers, so reserve space to avoid repeated growth.
        if written.count == written.capacity { written.reserveCapacity(max(8, 2 * written.count)) }
        written.append(Field(name: name.text, value: value))
    }

    /// All headers, in order.
    package var all: [(name: String, value: String)] {
        let received = received.map { all in all.fieldRanges.map { (all.text($0.name), all.text($0.value)) } } ?? []
        return received + written.map { ($0.name, $0.value) }
    }

    private init(_ fields: [(name: String, value: String)]) {
        written = fields.map { Field(name: $0.name, value: $0.value) }
    }

    package static func == (a: HTTPFields, b: HTTPFields) -> Bool {
        a.all.elementsEqual(b.all) { $0.name == $1.name && $0.value == $1.value }
    }
}

/// ASCII helpers for parsing request heads.
enum HeaderBytes {
    /// Compares two byte sequences, ignoring ASCII case.
    static func isSame(_ a: Span<UInt8>, _ b: Span<UInt8>) -> Bool {
        guard a.count == b.count else { return false }
        for index in 0..<a.count where a[index] != b[index] && lower(a[index]) != lower(b[index]) { return false }
        return true
    }

    /// Lowercases an ASCII letter. The wrapping subtraction tests for `A` to `Z` with one comparison.
    static func lower(_ byte: UInt8) -> UInt8 { byte &- 0x41 < 26 ? byte | 0x20 : byte }

    /// Returns whether a byte is allowed in a token (RFC 9110 section 5.6.2).
    static func isToken(_ byte: UInt8) -> Bool {
        switch byte {
        case 0x30...0x39, 0x41...0x5a, 0x61...0x7a: true
        // ! # $ % & ' * + - . ^ _ ` | ~
        case 0x21, 0x23...0x27, 0x2a, 0x2b, 0x2d, 0x2e, 0x5e, 0x5f, 0x60, 0x7c, 0x7e: true
        default: false
        }
    }

    static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    /// Control characters other than tab, which are not valid in header values.
    static func isControl(_ byte: UInt8) -> Bool { byte < 0x20 && byte != 0x09 || byte == 0x7f }

    /// Returns the index of the first control character at or after `start`, or `bytes.count` if there is none.
    static func controlIndex(in bytes: Span<UInt8>, from start: Int) -> Int {
        // Long values, such as tokens, are skipped eight bytes at a time.
        var rest = bytes.extracting(droppingFirst: start)
        while rest.count >= 8, isPrintableASCII(eight: rest) { rest = rest.extracting(droppingFirst: 8) }
        var index = bytes.count - rest.count
        while index < bytes.count, !isControl(bytes[index]) { index += 1 }
        return index
    }

    /// Returns whether the first eight bytes are between 0x20 and 0x7e.
    @inline(__always)
    private static func isPrintableASCII(eight bytes: Span<UInt8>) -> Bool {
        // The compiler turns this loop into one load.
        var word: UInt64 = 0
        for index in 0..<8 { word |= UInt64(bytes[index]) &<< UInt64(truncatingIfNeeded: 8 &* index) }
        // Subtracting 0x20 sets the high bit of a byte below 0x20, and adding 1 sets that of 0x7f.
        let ones: UInt64 = 0x0101_0101_0101_0101
        return (word | (word &- 0x20 &* ones) | (word &+ ones)) & (0x80 &* ones) == 0
    }

    /// Returns the bytes as a string, or an empty string if they are not valid UTF-8.
    static func text(_ bytes: Span<UInt8>) -> String {
        do {
            let text = try UTF8Span(validating: bytes)
            return String(copying: text)
        } catch {
            return ""
        }
    }

    static func isDigit(_ byte: UInt8) -> Bool { byte &- 0x30 < 10 }

    /// The value of an ASCII hexadecimal digit.
    static func hexValue(_ byte: UInt8) -> Int? {
        if isDigit(byte) { return Int(byte - 0x30) }
        let letter = lower(byte) &- 0x61
        return letter < 6 ? Int(letter) + 10 : nil
    }
}

extension HeaderName {
    /// The request's ID, for finding it in the log.
    package static let requestID = HeaderName("Request_id")
    /// The specific reason for an error, for clients that log only headers.
    package static let errorDetail = HeaderName("Error-Detail")
}
