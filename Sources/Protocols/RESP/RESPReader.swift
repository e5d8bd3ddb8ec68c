package import NIOCore

/// The limits on one reply.
package struct RESPLimits: Sendable {
    /// The maximum nesting depth.
    package var depth = 16
    /// The maximum number of values, including nested ones.
    package var values = 1 << 20
    /// The maximum total size of the strings, in bytes.
    package var maxBytes = 256 << 20
    /// The maximum length of a line: a number, a simple string or an error.
    package var lineBytes = 64 << 10

    package init() {}
}

/// An error in parsing a reply. The rest of the input cannot be parsed either.
package enum RESPParseError: Error, Hashable, Sendable, CustomStringConvertible {
    case malformed(String)
    /// One of the `RESPLimits` was exceeded: its name and its value.
    case beyondLimit(String, Int)

    package var description: String {
        switch self {
        case .malformed(let what): "invalid RESP from the server: \(what)"
        case .beyondLimit(let name, let limit): "the response has more than \(limit) \(name)"
        }
    }
}

/// An incremental parser for RESP2 and RESP3 replies. It never scans a bulk string twice, allocates only for data it
/// has received, and does not recurse.
package struct RESPReader {
    private enum Kind {
        case array, map, push
        /// A RESP3 attribute: metadata that precedes a value. It is discarded.
        case attribute
    }

    /// An aggregate whose elements have not all arrived.
    private struct PartialAggregate {
        let kind: Kind
        var missing: Int
        var elements: [RESPValue] = []
    }

    /// A string whose length is known but whose bytes have not all arrived.
    private struct PartialString {
        let type: UInt8
        let count: Int
    }

    private enum Item {
        case value(RESPValue)
        /// The start of a non-empty aggregate.
        case opened
    }

    private let limits: RESPLimits
    private var openAggregates: [PartialAggregate] = []
    private var partialString: PartialString?
    // Totals for the reply being parsed.
    private var values = 0
    private var byteCount = 0

    package init(limits: RESPLimits = RESPLimits()) { self.limits = limits }

    /// Returns the next complete reply, or nil if more bytes are needed. Consumes the parsed bytes from `buffer`.
    package mutating func next(_ buffer: inout ByteBuffer) throws(RESPParseError) -> RESPValue? {
        while let item = try readItem(&buffer) {
            guard case .value(let value) = item, let completed = addToAggregate(value) else { continue }
            (values, byteCount) = (0, 0)
            return completed
        }
        // With back-to-back replies the buffer may never become empty, so compact it here.
        buffer.discardReadBytes()
        return nil
    }

    /// Adds a value to the innermost open aggregate. Returns the reply if it is now complete.
    private mutating func addToAggregate(_ value: RESPValue) -> RESPValue? {
        var value = value
        while var last = openAggregates.popLast() {
            last.elements.append(value)
            last.missing -= 1
            guard last.missing == 0 else {
                openAggregates.append(last)
                return nil
            }
            switch last.kind {
            case .array: value = .array(last.elements)
            case .map: value = .map(last.elements)
            case .push: value = .push(last.elements)
            case .attribute: return nil
            }
        }
        return value
    }

    private mutating func readItem(_ buffer: inout ByteBuffer) throws(RESPParseError) -> Item? {
        if let partialString { return try readString(partialString, &buffer) }
        guard let line = try readLine(&buffer) else { return nil }
        values += 1
        guard values <= limits.values else { throw .beyondLimit("values", limits.values) }
        let rest = line.dropFirst()
        switch line.first {
        case UInt8(ascii: "+"), UInt8(ascii: "("):
            try countStringBytes(rest.count)
            return .value(.text(Array(rest)))
        case UInt8(ascii: "-"):
            try countStringBytes(rest.count)
            return .value(.refusal(RESPErrorReply(String(decoding: rest, as: UTF8.self))))
        case UInt8(ascii: ":"): return .value(.integer(try Self.number(rest)))
        case UInt8(ascii: "_"): return .value(.null)
        case UInt8(ascii: "#"):
            guard rest.elementsEqual("t".utf8) || rest.elementsEqual("f".utf8) else {
                throw .malformed("a boolean that is neither t nor f")
            }
            return .value(.boolean(rest.elementsEqual("t".utf8)))
        case UInt8(ascii: ","):
            guard let number = Double(String(decoding: rest, as: UTF8.self)) else {
                throw .malformed("expected a number")
            }
            return .value(.double(number))
        case UInt8(ascii: "$"), UInt8(ascii: "!"), UInt8(ascii: "="): return try beginString(line, &buffer)
        case UInt8(ascii: "*"), UInt8(ascii: "~"): return try begin(.array, count: rest)
        case UInt8(ascii: "%"): return try begin(.map, count: rest)
        case UInt8(ascii: ">"): return try begin(.push, count: rest)
        case UInt8(ascii: "|"): return try begin(.attribute, count: rest)
        default: throw .malformed(line.first.map { "unknown type byte \($0)" } ?? "an empty line")
        }
    }

    // MARK: Lines

    /// Reads a line without its CRLF. Returns nil if it is incomplete.
    private func readLine(_ buffer: inout ByteBuffer) throws(RESPParseError) -> [UInt8]? {
        let view = buffer.readableBytesView.prefix(limits.lineBytes + 2)
        guard let end = view.firstIndex(of: UInt8(ascii: "\n")) else {
            if view.count > limits.lineBytes + 1 { throw .beyondLimit("bytes in a line", limits.lineBytes) }
            return nil
        }
        guard end > view.startIndex, view[end - 1] == UInt8(ascii: "\r") else { throw .malformed("a line without CR") }
        let line = Array(view[..<(end - 1)])
        buffer.moveReaderIndex(forwardBy: line.count + 2)
        return line
    }

    private static func number(_ digits: ArraySlice<UInt8>) throws(RESPParseError) -> Int64 {
        guard let number = Int64(String(decoding: digits, as: UTF8.self)) else {
            throw .malformed("expected an integer")
        }
        return number
    }

    /// Parses the length of a string or aggregate. Returns nil for -1, which is RESP2's null.
    private static func count(_ digits: ArraySlice<UInt8>) throws(RESPParseError) -> Int? {
        let number = try number(digits)
        if number == -1 { return nil }
        guard number >= 0 else { throw .malformed("a negative length") }
        return Int(clamping: number)
    }

    // MARK: Strings

    private mutating func countStringBytes(_ count: Int) throws(RESPParseError) {
        guard count <= limits.maxBytes - byteCount else { throw .beyondLimit("bytes", limits.maxBytes) }
        byteCount += count
    }

    private mutating func beginString(_ line: [UInt8], _ buffer: inout ByteBuffer) throws(RESPParseError) -> Item? {
        guard let count = try Self.count(line.dropFirst()) else { return .value(.null) }
        try countStringBytes(count)
        let string = PartialString(type: line[0], count: count)
        partialString = string
        return try readString(string, &buffer)
    }

    private mutating func readString(_ string: PartialString, _ buffer: inout ByteBuffer) throws(RESPParseError)
        -> Item?
    {
        guard buffer.readableBytes >= string.count + 2 else { return nil }
        let bytes = buffer.readBytes(length: string.count) ?? []
        guard buffer.readBytes(length: 2) == [0x0d, 0x0a] else {
            throw .malformed("a string that exceeds its declared length")
        }
        partialString = nil
        switch string.type {
        case UInt8(ascii: "!"): return .value(.refusal(RESPErrorReply(String(decoding: bytes, as: UTF8.self))))
        // Drop the `txt:` or `mkd:` format prefix.
        case UInt8(ascii: "="): return .value(.text(Array(bytes.dropFirst(4))))
        default: return .value(.text(bytes))
        }
    }

    // MARK: Arrays

    private mutating func begin(_ kind: Kind, count digits: ArraySlice<UInt8>) throws(RESPParseError) -> Item? {
        guard let count = try Self.count(digits) else { return .value(.null) }
        guard count <= limits.values - values else { throw .beyondLimit("values", limits.values) }
        guard openAggregates.count < limits.depth else { throw .beyondLimit("nesting levels", limits.depth) }
        if count == 0 {
            switch kind {
            case .array: return .value(.array([]))
            case .map: return .value(.map([]))
            case .push: return .value(.push([]))
            case .attribute: return .opened
            }
        }
        let hasPairs = kind == .map || kind == .attribute
        openAggregates.append(PartialAggregate(kind: kind, missing: hasPairs ? 2 * count : count))
        return .opened
    }
}
