/// A msgpack reader that is as tolerant as go-msgpack: it accepts both the str and bin families, integers wider than
/// necessary and unknown fields.
///
/// It never allocates for a length that the input does not cover, never recurses and limits the number of values, so
/// parsing an incomplete message again is cheap.
struct MessagePackReader {
    /// The maximum number of values per message, including skipped ones.
    static let maxElements = 4_096
    /// The maximum nesting depth of arrays and maps.
    static let maxDepth = 32

    private let bytes: [UInt8]
    private let end: Int
    /// The offset of the next value.
    private(set) var offset: Int
    private var elementsLeft = Self.maxElements

    init(_ bytes: [UInt8], at offset: Int = 0, end: Int? = nil) {
        self.bytes = bytes
        self.end = min(max(end ?? bytes.count, 0), bytes.count)
        self.offset = max(offset, 0)
    }

    var isAtEnd: Bool { offset >= end }

    // MARK: Raw bytes

    private mutating func take(_ count: Int) throws(GossipWireError) -> ArraySlice<UInt8> {
        let (stop, overflow) = offset.addingReportingOverflow(count)
        guard !overflow, count >= 0, stop <= end else { throw .truncated(needed: overflow ? .max : stop) }
        defer { offset = stop }
        return bytes[offset..<stop]
    }

    private mutating func unsigned(byteCount: Int) throws(GossipWireError) -> UInt64 {
        try take(byteCount).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Reads a length of up to four bytes, which always fits in an `Int`.
    private mutating func length(byteCount: Int) throws(GossipWireError) -> Int {
        Int(try unsigned(byteCount: byteCount))
    }

    /// Reads unframed bytes, such as the user state after a push/pull's values.
    mutating func rawBytes(_ count: Int) throws(GossipWireError) -> [UInt8] { Array(try take(count)) }

    // MARK: Values

    /// A scalar value, or the header of an array or map.
    enum Head {
        case none
        case bool(Bool)
        case unsigned(UInt64)
        case negative(Int64)
        case text(ArraySlice<UInt8>)
        case float
        case array(Int)
        case map(Int)
    }

    mutating func head() throws(GossipWireError) -> Head {
        guard elementsLeft > 0 else { throw .limitExceeded(.elements, limit: Self.maxElements) }
        elementsLeft -= 1
        let start = offset
        do {
            return try readHead()
        } catch {
            // Rewind, so that a retry starts at the same value.
            offset = start
            throw error
        }
    }

    private mutating func readHead() throws(GossipWireError) -> Head {
        let start = offset
        let tag = UInt8(try unsigned(byteCount: 1))
        switch tag {
        case 0x00...0x7f: return .unsigned(UInt64(tag))
        case 0x80...0x8f: return try container(.map(Int(tag & 15)))
        case 0x90...0x9f: return try container(.array(Int(tag & 15)))
        case 0xa0...0xbf: return .text(try take(Int(tag & 31)))
        case 0xc0: return .none
        case 0xc2: return .bool(false)
        case 0xc3: return .bool(true)
        case 0xc4, 0xd9: return .text(try take(length(byteCount: 1)))
        case 0xc5, 0xda: return .text(try take(length(byteCount: 2)))
        case 0xc6, 0xdb: return .text(try take(length(byteCount: 4)))
        case 0xca, 0xcb:
            _ = try take(tag == 0xca ? 4 : 8)
            return .float
        case 0xcc...0xcf: return .unsigned(try unsigned(byteCount: 1 << Int(tag - 0xcc)))
        case 0xd0...0xd3: return signed(try take(1 << Int(tag - 0xd0)))
        case 0xdc: return try container(.array(length(byteCount: 2)))
        case 0xdd: return try container(.array(length(byteCount: 4)))
        case 0xde: return try container(.map(length(byteCount: 2)))
        case 0xdf: return try container(.map(length(byteCount: 4)))
        case 0xe0...0xff: return .negative(Int64(Int8(bitPattern: tag)))
        default: throw .badTag(tag, offset: start)
        }
    }

    /// Decodes a two's complement integer of 1, 2, 4 or 8 bytes.
    private func signed(_ content: ArraySlice<UInt8>) -> Head {
        let start: UInt64 = (content.first ?? 0) & 0x80 == 0 ? 0 : .max
        let value = Int64(bitPattern: content.reduce(start) { $0 << 8 | UInt64($1) })
        return value < 0 ? .negative(value) : .unsigned(UInt64(value))
    }

    /// Rejects a container with more elements than the remaining budget.
    private func container(_ head: Head) throws(GossipWireError) -> Head {
        switch head {
        case .array(let count) where count > elementsLeft, .map(let count) where count > elementsLeft / 2:
            throw .limitExceeded(.elements, limit: Self.maxElements)
        default: return head
        }
    }

    /// Skips one value, including nested ones.
    mutating func skip() throws(GossipWireError) {
        // How many values are left at each depth.
        var left = [1]
        while let count = left.last {
            guard count > 0 else {
                left.removeLast()
                continue
            }
            left[left.count - 1] = count - 1
            switch try head() {
            case .array(let inside): left.append(inside)
            case .map(let inside): left.append(inside * 2)
            default: continue
            }
            guard left.count <= Self.maxDepth else { throw .tooDeep(limit: Self.maxDepth) }
        }
    }

    // MARK: Field values

    /// Reads a map and calls `body` for each known field, skipping the others. `body` must read or skip the value. A
    /// nil in place of the map is treated as an empty map.
    mutating func fields(
        _ body: (Field, inout MessagePackReader) throws(GossipWireError) -> Void
    ) throws(GossipWireError) {
        let start = offset
        let count: Int
        switch try head() {
        case .map(let fields): count = fields
        case .none: count = 0
        default: throw .notAMap(offset: start)
        }
        var seen: UInt64 = 0
        for _ in 0..<count {
            let start = offset
            guard case .text(let name) = try head() else { throw .keyNotText(offset: start) }
            guard let field = Field(bytes: name) else {
                try skip()
                continue
            }
            let bit = UInt64(1) << UInt64(field.rawValue)
            guard seen & bit == 0 else { throw .duplicateField(field) }
            seen |= bit
            try body(field, &self)
        }
    }

    mutating func bytes(_ field: Field) throws(GossipWireError) -> [UInt8]? {
        let start = offset
        switch try head() {
        case .text(let content): return Array(content)
        case .none: return nil
        case .array(let count): return try byteArray(count, field, start)
        default: throw .wrongKind(field, offset: start)
        }
    }

    /// Reads bytes that were encoded as an array of integers.
    private mutating func byteArray(_ count: Int, _ field: Field, _ start: Int) throws(GossipWireError) -> [UInt8] {
        var content: [UInt8] = []
        for _ in 0..<count {
            guard case .unsigned(let value) = try head() else { throw .wrongKind(field, offset: start) }
            guard let byte = UInt8(exactly: value) else { throw .outOfRange(field, offset: start) }
            content.append(byte)
        }
        return content
    }

    mutating func text(_ field: Field) throws(GossipWireError) -> [UInt8] {
        let start = offset
        switch try head() {
        case .text(let content): return Array(content)
        case .none: return []
        default: throw .wrongKind(field, offset: start)
        }
    }

    mutating func number<Value: FixedWidthInteger>(_ field: Field) throws(GossipWireError) -> Value {
        let start = offset
        let value: Value?
        switch try head() {
        case .unsigned(let number): value = Value(exactly: number)
        case .negative(let number): value = Value(exactly: number)
        case .none: value = 0
        default: throw .wrongKind(field, offset: start)
        }
        guard let value else { throw .outOfRange(field, offset: start) }
        return value
    }

    mutating func bool(_ field: Field) throws(GossipWireError) -> Bool {
        let start = offset
        switch try head() {
        case .bool(let value): return value
        case .none: return false
        default: throw .wrongKind(field, offset: start)
        }
    }
}
