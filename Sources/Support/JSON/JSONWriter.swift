import Basics

/// Writes JSON as Go's `encoding/json` does: without whitespace, and with `<`, `>`, `&`, U+2028 and U+2029 escaped.
package struct JSONWriter {
    package private(set) var bytes: [UInt8] = []

    package init() {}

    package mutating func write(_ value: JSONValue) {
        switch value {
        case .null: raw("null")
        case .bool(let value): raw(value ? "true" : "false")
        case .number(let text): raw(text)
        case .string(let text): string(text)
        case .array(let elements):
            bytes.append(UInt8(ascii: "["))
            for (index, element) in elements.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                write(element)
            }
            bytes.append(UInt8(ascii: "]"))
        case .object(let members):
            bytes.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                string(member.0)
                bytes.append(UInt8(ascii: ":"))
                write(member.1)
            }
            bytes.append(UInt8(ascii: "}"))
        }
    }

    /// Appends text that is already valid JSON.
    package mutating func raw(_ text: String) { bytes.append(contentsOf: text.utf8) }
    /// Appends bytes that are already valid JSON.
    package mutating func raw(_ text: [UInt8]) { bytes.append(contentsOf: text) }

    /// Appends a quoted, escaped string.
    package mutating func string(_ text: String) {
        bytes.append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"):
                bytes.append(UInt8(ascii: "\\"))
                bytes.append(byte)
            case 0x08: raw("\\b")
            case 0x09: raw("\\t")
            case 0x0a: raw("\\n")
            case 0x0c: raw("\\f")
            case 0x0d: raw("\\r")
            case 0..<0x20: escape(byte)
            default: inString(byte)
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    /// Appends a string byte that JSON does not require to be escaped, escaping it if HTML or JavaScript does.
    mutating func inString(_ byte: UInt8) {
        switch byte {
        case UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"): escape(byte)
        case 0xa8 where endsWithLineMark, 0xa9 where endsWithLineMark:
            // U+2028 and U+2029 are line terminators in JavaScript. Their first two bytes have already been written.
            bytes.removeLast(2)
            raw(byte == 0xa8 ? "\\u2028" : "\\u2029")
        default: bytes.append(byte)
        }
    }

    private var endsWithLineMark: Bool {
        bytes.count >= 2 && bytes[bytes.count - 2] == 0xe2 && bytes[bytes.count - 1] == 0x80
    }

    private mutating func escape(_ byte: UInt8) {
        raw("\\u00")
        bytes.append(HexText.lowerDigit(byte >> 4))
        bytes.append(HexText.lowerDigit(byte & 15))
    }
}
