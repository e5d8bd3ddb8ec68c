/// An error in decoding the binary format of `ByteWriter`.
package enum ByteError: Error, Hashable, Sendable {
    /// The input is truncated.
    case short(offset: Int)
    /// A value is invalid or not canonically encoded. Carries the field and the offset at which it ended.
    case malformed(ByteField, offset: Int)
}

/// Names the malformed field in a `ByteError`. Each format defines its own constants.
package struct ByteField: Hashable, Sendable, CustomDebugStringConvertible {
    package let name: String

    package init(_ name: String) { self.name = name }

    package var debugDescription: String { name }

    package static let varint = ByteField("varint")
    package static let text = ByteField("text")
    package static let registration = ByteField("registration")
}

/// Decodes the output of `ByteWriter`. Rejects non-canonical input, so that every value has exactly one encoding.
package struct ByteReader: Sendable {
    private let bytes: [UInt8]
    package private(set) var offset = 0

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    package var isAtEnd: Bool { offset == bytes.count }
    package var remaining: Int { bytes.count - offset }

    package func malformed(_ field: ByteField) -> ByteError { .malformed(field, offset: offset) }

    package mutating func byte() throws(ByteError) -> UInt8 {
        guard offset < bytes.count else { throw .short(offset: offset) }
        defer { offset += 1 }
        return bytes[offset]
    }

    package mutating func varint() throws(ByteError) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while true {
            let byte = try byte()
            // The tenth byte may hold only the top bit, and a trailing zero byte is non-canonical.
            guard shift < 63 || byte <= 1, byte != 0 || shift == 0 else { throw malformed(.varint) }
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
    }

    /// Reads an element count. Each element takes at least one byte, so a count above `remaining` is rejected.
    package mutating func count() throws(ByteError) -> Int {
        let value = try varint()
        guard value <= UInt64(remaining) else { throw .short(offset: offset) }
        return Int(value)
    }

    package mutating func int(_ field: ByteField, max: Int64 = .max) throws(ByteError) -> Int64 {
        let value = try varint()
        guard value <= UInt64(max) else { throw malformed(field) }
        return Int64(value)
    }

    /// Reads a ZigZag varint.
    package mutating func signed() throws(ByteError) -> Int {
        let value = try varint()
        return Int(Int64(bitPattern: value >> 1) ^ -Int64(value & 1))
    }

    package mutating func fixed64() throws(ByteError) -> UInt64 {
        guard remaining >= 8 else { throw .short(offset: offset) }
        var value: UInt64 = 0
        for index in 0..<8 { value |= UInt64(bytes[offset + index]) << UInt64(8 * index) }
        offset += 8
        return value
    }

    package mutating func raw(_ count: Int) throws(ByteError) -> [UInt8] {
        guard remaining >= count else { throw .short(offset: offset) }
        defer { offset += count }
        return Array(bytes[offset..<offset + count])
    }

    package mutating func string() throws(ByteError) -> [UInt8] { try raw(count()) }

    /// Consumes the next string and returns whether it equals `text`.
    mutating func has(_ text: String) throws(ByteError) -> Bool {
        let count = try count()
        defer { offset += count }
        return ByteOrder.compare(bytes.span.extracting(offset..<offset + count), text.utf8Span.span) == 0
    }

    package mutating func text() throws(ByteError) -> String {
        let count = try count()
        defer { offset += count }
        do {
            return String(copying: try UTF8Span(validating: bytes.span.extracting(offset..<offset + count)))
        } catch {
            throw ByteError.malformed(.text, offset: offset + count)
        }
    }
}
