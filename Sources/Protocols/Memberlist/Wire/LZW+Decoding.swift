extension LZW {
    private static let noCode = -1

    /// Decompresses `input`.
    ///
    /// - Parameter limit: The maximum output size in bytes. Input can expand by a factor of thousands.
    /// - Throws: `badLZW` for an undefined code or a missing end code, and `limitExceeded` at the limit.
    package static func decode(_ input: [UInt8], limit: Int) throws(GossipWireError) -> [UInt8] {
        var output: [UInt8] = []
        // The table: each 12-bit code expands to the expansion of `prefix[code]`, followed by `suffix[code]`.
        var prefix = [UInt16](repeating: 0, count: 4_096)
        var suffix = [UInt8](repeating: 0, count: 4_096)
        // The expansion of the current code, in reverse order.
        var expansion: [UInt8] = []
        var bits = BitReader(input)
        var width = 9
        var last = noCode
        // The next code to be defined, provided that `last` is set.
        var high = end
        while true {
            let code = try bits.next(width)
            if code == clear {
                width = 9
                last = noCode
                high = end
                continue
            }
            if code == end { return output }
            guard code <= high else { throw .badLZW(offset: bits.offset) }
            expansion.removeAll(keepingCapacity: true)
            var cursor = code
            if code == high, last != noCode {
                // The KwKwK case: this step defines the code as the previous expansion plus its first byte.
                cursor = last
                expansion.append(firstByte(of: cursor, prefix))
            }
            // Every entry points to a smaller code, so the walk ends.
            while cursor > end {
                expansion.append(suffix[cursor])
                cursor = Int(prefix[cursor])
            }
            let first = UInt8(truncatingIfNeeded: cursor)
            expansion.append(first)
            guard expansion.count <= limit - output.count else { throw .limitExceeded(.plainBytes, limit: limit) }
            expansion.reverse()
            output += expansion
            if last != noCode {
                suffix[high] = first
                prefix[high] = UInt16(last)
            }
            last = code
            high += 1
            if high >= 1 << width {
                if width == 12 {
                    // The table is full: nothing is added until a clear.
                    last = noCode
                    high -= 1
                } else {
                    width += 1
                }
            }
        }
    }

    private static func firstByte(of code: Int, _ prefix: [UInt16]) -> UInt8 {
        var cursor = code
        while cursor > end { cursor = Int(prefix[cursor]) }
        return UInt8(truncatingIfNeeded: cursor)
    }

    private struct BitReader {
        private let input: [UInt8]
        private(set) var offset = 0
        /// Bits that have been read from the input but not returned yet. `count` is their number.
        private var bitBuffer: UInt32 = 0
        private var count = 0

        init(_ input: [UInt8]) { self.input = input }

        mutating func next(_ width: Int) throws(GossipWireError) -> Int {
            while count < width {
                guard offset < input.count else { throw .badLZW(offset: offset) }
                bitBuffer |= UInt32(input[offset]) << UInt32(count)
                offset += 1
                count += 8
            }
            defer {
                bitBuffer >>= UInt32(width)
                count -= width
            }
            return Int(bitBuffer & (1 << UInt32(width) - 1))
        }
    }
}
