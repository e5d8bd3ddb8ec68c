import Basics

/// Converts between keys, which are arbitrary bytes, and the text that stands for them in pages and URLs.
///
/// A backslash is written `\\`. Bytes that are not valid UTF-8, and characters that are invisible or change the
/// direction of text, are written `\xNN`.
enum KeyText {
    private static let backslash = UInt8(ascii: "\\")

    static func escape(_ key: ArraySlice<UInt8>) -> String {
        var text = ""
        var rest = key
        while let first = rest.first {
            if first == backslash {
                text += #"\\"#
                rest = rest.dropFirst()
            } else if let scalar = firstScalar(of: rest), isVisible(scalar) {
                text.unicodeScalars.append(scalar)
                rest = rest.dropFirst(UTF8.width(scalar))
            } else {
                text += #"\x"# + HexText.lower([first])
                rest = rest.dropFirst()
            }
        }
        return text
    }

    /// The inverse of `escape`. A backslash that starts no escape sequence is taken literally.
    static func unescape(_ text: String) -> [UInt8] {
        var key: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            if byte == backslash, rest.first == UInt8(ascii: "x"),
                let escaped = HexText.decode(Array(rest.dropFirst().prefix(2)))?.first
            {
                key.append(escaped)
                rest = rest.dropFirst(3)
            } else {
                key.append(byte)
                if byte == backslash, rest.first == backslash { rest = rest.dropFirst() }
            }
        }
        return key
    }

    private static func firstScalar(of bytes: ArraySlice<UInt8>) -> Unicode.Scalar? {
        var decoder = UTF8()
        var iterator = bytes.makeIterator()
        if case .scalarValue(let scalar) = decoder.decode(&iterator) { return scalar }
        return nil
    }

    private static func isVisible(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: false
        default: true
        }
    }
}
