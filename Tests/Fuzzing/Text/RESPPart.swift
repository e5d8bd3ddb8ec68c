import NIOCore
import RESP

/// A choice of limits, a read size, and Redis replies. The result must not depend on the reads, must be within the
/// limits, and must round-trip.
struct RESPPart: FuzzPart {
    var maximumLength: Int { 512 }

    var dictionary: [String] {
        ["\r\n", "*2\r\n", "%1\r\n", "|1\r\n", "$1\r\na\r\n", ",nan\r\n", "9223372036854775807"]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "RESPTests/ReaderTests.swift").filter { $0.contains(0x0a) }.map { [1, 1] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        var limits = RESPLimits()
        if input.byte() % 2 == 1 { (limits.depth, limits.values, limits.maxBytes, limits.lineBytes) = (2, 8, 20, 30) }
        let readSize = max(1, input.byte())
        let stream = input.rest()
        let (replies, error) = Self.parse([stream[...]], limits)
        let (divided, dividedError) = Self.parse(stream.reads(of: readSize), limits)
        // Replies are compared in encoded form, because NaN does not equal itself.
        let encoded = replies.flatMap(Self.encode)
        try checkEqual(divided.flatMap(Self.encode), encoded, "replies in reads of \(readSize) bytes")
        try checkEqual(dividedError?.description, error?.description, "error in reads of \(readSize) bytes")
        try checkEqual(Self.parse([encoded[...]]).replies.flatMap(Self.encode), encoded, "round trip")
        for reply in replies {
            let size = try Self.size(of: reply, depth: 0, limits)
            try check(size.values <= limits.values && size.bytes <= limits.maxBytes, "a reply has the size \(size)")
            _ = (reply.number, reply.member("role"))
        }
        var command = ByteBuffer()
        RESPCommand("SET", [stream]).write(into: &command)
        let words = Self.parse([Array(buffer: command)[...]]).replies.first?.elements?.map(\.bytes)
        try checkEqual(words, [Array("SET".utf8), stream], "command round trip")
    }

    private static func parse(
        _ reads: [ArraySlice<UInt8>], _ limits: RESPLimits = RESPLimits()
    ) -> (replies: [RESPValue], error: RESPParseError?) {
        var (reader, buffer, replies) = (RESPReader(limits: limits), ByteBuffer(), [RESPValue]())
        do {
            for read in reads {
                buffer.writeBytes(read)
                while let reply = try reader.next(&buffer) { replies.append(reply) }
            }
        } catch {
            return (replies, error)
        }
        return (replies, nil)
    }

    private static func size(of value: RESPValue, depth: Int, _ limits: RESPLimits) throws -> (values: Int, bytes: Int)
    {
        try check(depth <= limits.depth, "a reply nests too deeply")
        switch value {
        case .array(let elements), .map(let elements), .push(let elements):
            let sizes = try elements.map { try size(of: $0, depth: depth + 1, limits) }
            return sizes.reduce((1, 0)) { ($0.0 + $1.values, $0.1 + $1.bytes) }
        default: return (1, value.bytes?.count ?? 0)
        }
    }

    private static func encode(_ value: RESPValue) -> [UInt8] {
        func line(_ text: String) -> [UInt8] { Array("\(text)\r\n".utf8) }
        return switch value {
        case .null: line("_")
        case .text(let bytes): line("$\(bytes.count)") + bytes + line("")
        case .integer(let number): line(":\(number)")
        case .double(let number): line(",\(number)")
        case .boolean(let flag): line(flag ? "#t" : "#f")
        case .refusal(let error): line("!\(error.description.utf8.count)") + line(error.description)
        case .array(let elements): line("*\(elements.count)") + elements.flatMap(encode)
        case .map(let elements): line("%\(elements.count / 2)") + elements.flatMap(encode)
        case .push(let elements): line(">\(elements.count)") + elements.flatMap(encode)
        }
    }
}
