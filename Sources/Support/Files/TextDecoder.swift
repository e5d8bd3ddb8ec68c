/// Converts text as editors and shells save it to UTF-8 with LF line endings and no byte order mark.
///
/// It reads UTF-8 and UTF-16 in either byte order. UTF-16 without a byte order mark is recognized when the text starts
/// with two Latin-1 characters. Use ``decode(_:invalidBytes:)`` for a whole file, or an instance for a stream.
package struct TextDecoder: Sendable {
    /// What to do with NUL bytes and with bytes that are not valid UTF-8.
    package enum InvalidBytes: Sendable {
        /// Throw an error that names the line and column.
        case reject
        /// Pass them through, for formats that are defined over bytes, such as zone files and resolv.conf.
        case keep
    }

    enum Encoding {
        case utf8, utf16LittleEndian, utf16BigEndian, utf32

        /// Detects the encoding from the first four bytes.
        init(of bytes: [UInt8]) {
            let start = Array(bytes.prefix(4))
            let zeros = start.map { $0 == 0 }
            if start == [0xff, 0xfe, 0, 0] || start == [0, 0, 0xfe, 0xff] || zeros == [false, true, true, true]
                || zeros == [true, true, true, false]
            {
                self = .utf32
            } else if start.starts(with: [0xff, 0xfe]) || zeros == [false, true, false, true] {
                self = .utf16LittleEndian
            } else if start.starts(with: [0xfe, 0xff]) || zeros == [true, false, true, false] {
                self = .utf16BigEndian
            } else {
                self = .utf8
            }
        }
    }

    private enum Step {
        case scalar(Unicode.Scalar, length: Int)
        case incomplete
        case invalid
    }

    static let utf32Error = TextFile.ReadError(why: "is encoded as UTF-32 instead of UTF-8 or UTF-16")

    private let invalidBytes: InvalidBytes
    private var encoding: Encoding?
    /// Input that ends in the middle of a character, or is too short to detect the encoding.
    private var pending: [UInt8] = []
    private var followsCarriageReturn = false
    private var line = 1
    private var column = 1

    package init(invalidBytes: InvalidBytes = .reject) { self.invalidBytes = invalidBytes }

    /// Decodes a whole file.
    package static func decode(
        _ bytes: [UInt8], invalidBytes: InvalidBytes = .reject
    ) throws(TextFile.ReadError) -> [UInt8] {
        var decoder = TextDecoder(invalidBytes: invalidBytes)
        return try decoder.decode(chunk: bytes, isLast: true)
    }

    /// Decodes the next chunk of a stream. Chunks may end anywhere; the last one may be empty.
    package mutating func decode(chunk: [UInt8], isLast: Bool) throws(TextFile.ReadError) -> [UInt8] {
        let input = pending.isEmpty ? chunk : pending + chunk
        pending = input
        guard self.encoding != nil || isLast || input.count >= 4 else { return [] }
        let encoding = self.encoding ?? Encoding(of: input)
        self.encoding = encoding
        guard encoding != .utf32 else { throw Self.utf32Error }

        var output: [UInt8] = []
        output.reserveCapacity(input.count)
        var index = 0
        decoding: while index < input.count {
            if encoding == .utf8 {
                index = copyPlainASCII(from: input, at: index, to: &output)
                if index == input.count { break }
            }
            let step =
                encoding == .utf8
                ? Self.utf8Step(input, at: index)
                : Self.utf16Step(input, at: index, isBigEndian: encoding == .utf16BigEndian)
            switch step {
            case .scalar(let scalar, let length):
                try append(scalar, to: &output)
                index += length
            case .incomplete where !isLast:
                break decoding
            case .incomplete, .invalid:
                guard encoding == .utf8 else { throw TextFile.ReadError(why: "is not valid UTF-16 (\(position))") }
                guard invalidBytes == .keep else {
                    let byte = String(input[index], radix: 16, uppercase: true)
                    throw TextFile.ReadError(why: "is not valid UTF-8 (byte 0x\(byte) at \(position))")
                }
                output.append(input[index])
                followsCarriageReturn = false
                column += 1
                index += 1
            }
        }
        pending = Array(input[index...])
        return output
    }

    private var position: String { "line \(line), column \(column)" }

    /// Copies a run of ASCII that needs no conversion, and returns the index after it.
    private mutating func copyPlainASCII(from input: [UInt8], at start: Int, to output: inout [UInt8]) -> Int {
        guard !followsCarriageReturn else { return start }
        let count = input.count
        var end = start
        while end < count {
            let byte = input[end]
            if byte == 0x0a {
                line += 1
                column = 1
            } else if byte == 0 || byte == 0x0d || byte >= 0x80 {
                break
            } else {
                column += 1
            }
            end += 1
        }
        output += input[start..<end]
        return end
    }

    private mutating func append(_ scalar: Unicode.Scalar, to output: inout [UInt8]) throws(TextFile.ReadError) {
        defer { followsCarriageReturn = scalar == "\r" }
        switch scalar {
        case "\n" where followsCarriageReturn:
            break
        case "\n", "\r":
            output.append(0x0a)
            line += 1
            column = 1
        case "\u{feff}" where column == 1:
            // Concatenating files leaves a byte order mark at the start of a later line too.
            break
        case "\0" where invalidBytes == .reject:
            throw TextFile.ReadError(why: "is not a text file (NUL byte at \(position))")
        default:
            UTF8.encode(scalar) { output.append($0) }
            column += 1
        }
    }

    private static func utf8Step(_ input: [UInt8], at index: Int) -> Step {
        let first = input[index]
        if first < 0x80 { return .scalar(Unicode.Scalar(first), length: 1) }
        // The number of leading 1 bits in the first byte is the length of the sequence.
        let length = (~first).leadingZeroBitCount
        guard (2...4).contains(length) else { return .invalid }
        guard index + length <= input.count else { return .incomplete }
        var bytes = input[index..<index + length].makeIterator()
        var parser = UTF8()
        guard case .scalarValue(let scalar) = parser.decode(&bytes) else { return .invalid }
        return .scalar(scalar, length: length)
    }

    private static func utf16Step(_ input: [UInt8], at index: Int, isBigEndian: Bool) -> Step {
        func unit(at offset: Int) -> UInt16? {
            guard offset + 2 <= input.count else { return nil }
            let value = UInt16(input[offset]) << 8 | UInt16(input[offset + 1])
            return isBigEndian ? value : value.byteSwapped
        }
        guard let first = unit(at: index) else { return .incomplete }
        if let scalar = Unicode.Scalar(first) { return .scalar(scalar, length: 2) }
        guard let second = unit(at: index + 2) else { return .incomplete }
        var units = [first, second].makeIterator()
        var parser = UTF16()
        guard case .scalarValue(let scalar) = parser.decode(&units) else { return .invalid }
        return .scalar(scalar, length: 4)
    }
}
