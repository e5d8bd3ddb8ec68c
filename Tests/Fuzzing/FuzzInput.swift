/// Splits an input into parameters and a payload. Reads past the end return zeros or fewer bytes.
struct FuzzInput {
    private var remaining: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { remaining = bytes[...] }

    var isEmpty: Bool { remaining.isEmpty }

    mutating func byte() -> UInt8 { remaining.popFirst() ?? 0 }

    /// Reads a big-endian integer.
    mutating func integer<Value: FixedWidthInteger>(_ type: Value.Type = Value.self) -> Value {
        (0..<Value.bitWidth / 8).reduce(0) { value, _ in value << 8 | Value(truncatingIfNeeded: byte()) }
    }

    mutating func bytes(_ count: Int) -> [UInt8] {
        defer { remaining = remaining.dropFirst(count) }
        return Array(remaining.prefix(count))
    }

    /// Reads a length of two bytes, and then that many bytes.
    mutating func chunk() -> [UInt8] { bytes(Int(integer(UInt16.self))) }

    mutating func rest() -> [UInt8] { bytes(remaining.count) }

    /// Encodes `bytes` for ``chunk()``.
    static func chunk(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8(truncatingIfNeeded: bytes.count >> 8), UInt8(truncatingIfNeeded: bytes.count)] + bytes
    }
}
