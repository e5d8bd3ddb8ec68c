import Basics

/// Makes JSON text safe to print on a terminal without changing its meaning.
package enum TerminalSafeJSON {
    /// Replaces DEL, the C1 controls and the bidirectional controls with `\u` escapes.
    ///
    /// JSON allows these characters unescaped in strings, and only there. U+009B starts a terminal control sequence,
    /// and U+202E reverses the text after it.
    package static func escaped(_ json: [UInt8]) -> [UInt8] {
        guard json.contains(where: mayStartControl) else { return json }
        var output: [UInt8] = []
        output.reserveCapacity(json.count)
        var index = 0
        while index < json.count {
            if mayStartControl(json[index]), let scalar = firstScalar(of: json[index...]), PlainText.isControl(scalar) {
                output.append(contentsOf: #"\u"#.utf8)
                for shift in [12, 8, 4, 0] { output.append(HexText.lowerDigit(UInt8((scalar.value >> shift) & 15))) }
                index += UTF8.width(scalar)
            } else {
                output.append(json[index])
                index += 1
            }
        }
        return output
    }

    /// Whether a byte is the first in the UTF-8 encoding of one of these characters.
    private static func mayStartControl(_ byte: UInt8) -> Bool {
        byte == 0x7f || byte == 0xc2 || byte == 0xd8 || byte == 0xe2
    }

    private static func firstScalar(of bytes: ArraySlice<UInt8>) -> Unicode.Scalar? {
        var (parser, bytes) = (UTF8(), bytes.makeIterator())
        guard case .scalarValue(let scalar) = parser.decode(&bytes) else { return nil }
        return scalar
    }
}
