import Basics

/// String escaping. These methods append to the buffer without inserting commas.
extension JSONWriter {
    /// Appends text without escaping it.
    mutating func append(_ text: String) { bytes.append(contentsOf: text.utf8) }

    mutating func appendQuoted(_ text: String) {
        bytes.append(UInt8(ascii: "\""))
        for byte in text.utf8 { appendEscaped(byte) }
        bytes.append(UInt8(ascii: "\""))
    }

    mutating func appendQuoted(bytes text: [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        var index = 0
        while index < text.count {
            let start = index
            while index < text.count, Self.isPlainASCII(text[index]) { index += 1 }
            bytes.append(contentsOf: text[start..<index])
            guard index < text.count else { break }
            let length = UTF8Text.sequenceLength(in: text, at: index)
            if length == 0 { append("\\ufffd") }
            for offset in index..<index + length { appendEscaped(text[offset]) }
            index += max(length, 1)
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Whether a byte is ASCII and needs no escaping. Runs of such bytes are copied in one step.
    private static func isPlainASCII(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"): false
        default: byte >= 0x20 && byte < 0x80
        }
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
