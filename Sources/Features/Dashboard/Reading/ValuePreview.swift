import Basics

/// The start of a value, as text if it is text.
struct ValuePreview: Sendable {
    /// Nil for binary data: invalid UTF-8, or control characters other than tabs and line breaks.
    let text: String?
    let isTruncated: Bool

    /// - Parameter limit: the most bytes to examine and show.
    init(_ value: [UInt8], limit: Int) {
        var end = min(value.count, limit)
        // Do not cut a character, which has at most three continuation bytes.
        for _ in 0..<3 where end > 0 && end < value.count && UTF8.isContinuation(value[end]) { end -= 1 }
        let start = value[..<end]
        let hasControls = start.contains { $0 == 0x7f || ($0 < 0x20 && $0 != 0x09 && $0 != 0x0a && $0 != 0x0d) }
        text = hasControls ? nil : String(validating: start, as: UTF8.self)
        isTruncated = end < value.count
    }

    /// Lines of an offset, 16 bytes in hexadecimal and the same bytes in ASCII. Offsets have four digits.
    static func hexDump(_ bytes: ArraySlice<UInt8>) -> String {
        let width = 16
        var dump = ""
        for offset in stride(from: 0, to: bytes.count, by: width) {
            let line = bytes.dropFirst(offset).prefix(width)
            let address = HexText.lower([UInt8(truncatingIfNeeded: offset >> 8), UInt8(truncatingIfNeeded: offset)])
            let hex = line.map { HexText.lower([$0]) }.joined(separator: " ")
            let padding = String(repeating: "   ", count: width - line.count)
            let ascii: [UInt8] = line.map { $0 >= 0x20 && $0 < 0x7f ? $0 : UInt8(ascii: ".") }
            dump += "\(address)  \(hex)\(padding)  \(String(decoding: ascii, as: UTF8.self))\n"
        }
        return dump
    }
}
