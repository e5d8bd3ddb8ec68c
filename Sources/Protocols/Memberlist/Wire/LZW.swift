/// LZW, byte-compatible with Go's compress/lzw: least significant bit first, 8-bit literals, 9- to 12-bit codes and a
/// leading clear code.
package enum LZW {
    /// The code that resets the table. Lower codes are literal bytes.
    static let clear = 256
    /// The code that ends the data. Higher codes are table entries.
    static let end = 257
    private static let lastCode = 4_095

    /// Compresses `input`. The result may be longer than the input.
    package static func encode(_ input: [UInt8]) -> [UInt8] {
        var bits = BitWriter(capacity: input.count / 2 + 8)
        var table = PairTable()
        var width = 9
        // The most recently assigned code.
        var high = end
        bits.put(clear, width)
        guard var current = input.first.map({ Int($0) }) else {
            bits.put(end, width)
            return bits.finish()
        }
        for byte in input.dropFirst() {
            let pair = UInt32(current) << 8 | UInt32(byte)
            if let code = table[pair] {
                current = code
                continue
            }
            bits.put(current, width)
            high += 1
            if high == 1 << width { width += 1 }
            if high == lastCode {
                bits.put(clear, 12)
                width = 9
                high = end
                table.removeAll()
            } else {
                table[pair] = high
            }
            current = Int(byte)
        }
        bits.put(current, width)
        // Go's writer advances the code once more, so the end code may be one bit wider.
        high += 1
        if high == 1 << width, width < 12 {
            width += 1
        } else if high == lastCode {
            bits.put(clear, 12)
            width = 9
        }
        bits.put(end, width)
        return bits.finish()
    }

    /// An open-addressing map from (code, byte) to code, at most a quarter full.
    private struct PairTable {
        private static let size = 16_384
        /// The pair in the upper 20 bits, the code in the lower 12; a code is never 0.
        private var slots = [UInt32](repeating: 0, count: Self.size)

        private static func start(_ pair: UInt32) -> Int { Int((pair >> 12 ^ pair) & UInt32(size - 1)) }

        subscript(pair: UInt32) -> Int? {
            get {
                var slot = Self.start(pair)
                while slots[slot] != 0 {
                    if slots[slot] >> 12 == pair { return Int(slots[slot] & 0xfff) }
                    slot = (slot + 1) & (Self.size - 1)
                }
                return nil
            }
            set {
                var slot = Self.start(pair)
                while slots[slot] != 0 { slot = (slot + 1) & (Self.size - 1) }
                slots[slot] = pair << 12 | UInt32(newValue ?? 0)
            }
        }

        mutating func removeAll() { slots = [UInt32](repeating: 0, count: Self.size) }
    }

    private struct BitWriter {
        private var output: [UInt8] = []
        /// Bits that do not fill a byte yet. `count` is their number.
        private var bitBuffer: UInt32 = 0
        private var count = 0

        init(capacity: Int) { output.reserveCapacity(capacity) }

        mutating func put(_ code: Int, _ width: Int) {
            bitBuffer |= UInt32(code) << UInt32(count)
            count += width
            while count >= 8 {
                output.append(UInt8(truncatingIfNeeded: bitBuffer))
                bitBuffer >>= 8
                count -= 8
            }
        }

        mutating func finish() -> [UInt8] {
            if count > 0 { output.append(UInt8(truncatingIfNeeded: bitBuffer)) }
            return output
        }
    }
}
