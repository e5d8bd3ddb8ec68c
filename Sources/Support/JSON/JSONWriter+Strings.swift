import Basics

/// String escaping. These methods append to the buffer without inserting commas.
extension JSONWriter {
    /// Appends text without escaping it.
    mutating func append(_ text: String) {
        var text: String = text
        // SAFETY: the buffer is only read, and only within the closure.
        text.withUTF8 { unsafe bytes.append(contentsOf: $0) }
    }

    mutating func appendQuoted(_ text: String) {
        bytes.append(UInt8(ascii: "\""))
        var text: String = text
        // SAFETY: as in `append`. It avoids the copy that the span of a short string needs.
        text.withUTF8 { buffer in
            if unsafe buffer.allSatisfy(Self.isPlainASCII) { return unsafe bytes.append(contentsOf: buffer) }
            for index in buffer.indices { appendEscaped(unsafe buffer[index]) }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Whether the text is ASCII and needs no escaping, in JSON or in HTML and XML.
    package static func isPlainASCII(_ text: String) -> Bool {
        let bytes: Span<UInt8> = text.utf8Span.span
        for index in bytes.indices where !isPlainASCII(bytes[index]) { return false }
        return true
    }

    mutating func appendQuoted(bytes text: [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        var index = 0
        while index < text.count {
            let start = index
            while index < text.count, Self.isPlainASCII(text[index]) { index += 1 }
            // SAFETY: as in `append`. An `ArraySlice` for each run would cost more than copying it.
            unsafe text.withUnsafeBufferPointer {
                unsafe bytes.append(contentsOf: UnsafeBufferPointer(rebasing: $0[start..<index]))
            }
            guard index < text.count else { break }
            let length = text[index] < 0x80 ? 1 : UTF8Text.sequenceLength(in: text, at: index)
            if length == 0 { append("\\ufffd") }
            for offset in index..<index + length { appendEscaped(text[offset]) }
            index += max(length, 1)
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Whether a byte is ASCII and needs no escaping. Runs of such bytes are copied in one step.
    @inline(__always)
    static func isPlainASCII(_ byte: UInt8) -> Bool {
        // One bit for each byte below 64: clear for control characters and for `"`, `&`, `<` and `>`.
        let low: UInt64 = 0xafff_ffbb_0000_0000
        return byte < 64 ? low &>> UInt64(byte) & 1 != 0 : byte < 0x80 && byte != UInt8(ascii: "\\")
    }

    @inline(__always)
    private mutating func appendEscaped(_ byte: UInt8) {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"):
            bytes.append(UInt8(ascii: "\\"))
            bytes.append(byte)
        case 0..<0x20: appendControl(byte)
        default: appendHTMLSafe(byte)
        }
    }

    private mutating func appendControl(_ byte: UInt8) {
        switch byte {
        case 0x08 where controlEscapes == .short: append("\\b")
        case 0x09: append("\\t")
        case 0x0a: append("\\n")
        case 0x0c where controlEscapes == .short: append("\\f")
        case 0x0d: append("\\r")
        default: appendNumericEscape(byte)
        }
    }

    /// Appends a string byte that JSON does not require to be escaped, escaping it if HTML or JavaScript does.
    @inline(__always)
    mutating func appendHTMLSafe(_ byte: UInt8) {
        switch byte {
        case UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"): appendNumericEscape(byte)
        case 0xa8 where endsWithLineSeparatorPrefix, 0xa9 where endsWithLineSeparatorPrefix:
            // U+2028 and U+2029 are line terminators in JavaScript. Their first two bytes have already been written.
            bytes.removeLast(2)
            append(byte == 0xa8 ? "\\u2028" : "\\u2029")
        default: bytes.append(byte)
        }
    }

    private var endsWithLineSeparatorPrefix: Bool {
        bytes.count >= 2 && bytes[bytes.count - 2] == 0xe2 && bytes[bytes.count - 1] == 0x80
    }

    private mutating func appendNumericEscape(_ byte: UInt8) {
        append("\\u00")
        bytes.append(HexText.lowerDigit(byte >> 4))
        bytes.append(HexText.lowerDigit(byte & 15))
    }
}
