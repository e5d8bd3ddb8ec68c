import Basics

/// Makes JSON text safe to print on a terminal without changing its meaning.
package enum TerminalSafeJSON {
    /// Replaces DEL and the C1 control characters (U+007F to U+009F) with `\u` escapes.
    ///
    /// JSON allows these characters unescaped in strings, and only there. U+009B starts a terminal control sequence.
    package static func escaped(_ json: [UInt8]) -> [UInt8] {
        guard json.contains(where: { $0 == delete || $0 == c1LeadByte }) else { return json }
        var output: [UInt8] = []
        output.reserveCapacity(json.count)
        for byte in json {
            let isC1 = output.last == c1LeadByte && (0x80...0x9f).contains(byte)
            guard isC1 || byte == delete else {
                output.append(byte)
                continue
            }
            if isC1 { output.removeLast() }
            output.append(contentsOf: #"\u00"#.utf8)
            output.append(contentsOf: [HexText.lowerDigit(byte >> 4), HexText.lowerDigit(byte & 15)])
        }
        return output
    }

    private static let delete: UInt8 = 0x7f
    /// UTF-8 encodes U+0080 to U+009F as this byte followed by the code point.
    private static let c1LeadByte: UInt8 = 0xc2
}
