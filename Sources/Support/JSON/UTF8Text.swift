/// UTF-8 validation (RFC 3629).
package enum UTF8Text {
    /// Returns the offset of the first invalid byte, or nil if the input is valid UTF-8. O(n).
    package static func firstInvalidOffset(in bytes: [UInt8]) -> Int? {
        do throws(Unicode.UTF8.ValidationError) {
            _ = try UTF8Span(validating: bytes.span)
            return nil
        } catch {
            return error.byteOffsets.lowerBound
        }
    }

    /// Returns the length of the sequence at `index`, or 0 if it is malformed (Unicode 15, table 3-7).
    ///
    /// - Parameter index: A valid index of `text`.
    static func sequenceLength(in text: [UInt8], at index: Int) -> Int {
        let lead = text[index]
        let count: Int
        var second: ClosedRange<UInt8> = 0x80...0xBF
        switch lead {
        case 0..<0x80: return 1
        case 0xC2...0xDF: count = 2
        case 0xE0: (count, second) = (3, 0xA0...0xBF)
        case 0xE1...0xEC, 0xEE, 0xEF: count = 3
        case 0xED: (count, second) = (3, 0x80...0x9F)
        case 0xF0: (count, second) = (4, 0x90...0xBF)
        case 0xF1...0xF3: count = 4
        case 0xF4: (count, second) = (4, 0x80...0x8F)
        default: return 0
        }
        guard index + count <= text.count, second.contains(text[index + 1]) else { return 0 }
        for next in text[(index + 2)..<(index + count)] where next & 0xC0 != 0x80 { return 0 }
        return count
    }
}
