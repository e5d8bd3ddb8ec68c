import NIOCore
import RESP
import RegdnsTestKit
import Testing

/// Tests the reply parser.
@Suite struct ReaderTests {
    static func text(_ text: String) -> RESPValue { .text(Array(text.utf8)) }

    /// Every RESP2 and RESP3 type.
    static let replies: [(wire: String, value: RESPValue)] = [
        ("+OK\r\n", text("OK")),
        ("+\r\n", text("")),
        ("-ERR no such thing\r\n", .refusal(RESPErrorReply("ERR no such thing"))),
        ("!9\r\nNOPERM no\r\n", .refusal(RESPErrorReply("NOPERM no"))),
        (":-7\r\n", .integer(-7)),
        (":+7\r\n", .integer(7)),
        ("$5\r\na\r\nb\0\r\n", text("a\r\nb\0")),
        ("$0\r\n\r\n", text("")),
        ("$-1\r\n", .null), ("*-1\r\n", .null), ("_\r\n", .null),
        ("#t\r\n", .boolean(true)), ("#f\r\n", .boolean(false)),
        (",1.5\r\n", .double(1.5)), (",inf\r\n", .double(.infinity)),
        ("(3492890328409238509324850943850943825024385\r\n", text("3492890328409238509324850943850943825024385")),
        ("=7\r\ntxt:abc\r\n", text("abc")),
        ("*0\r\n", .array([])), ("%0\r\n", .map([])),
        ("*2\r\n$1\r\n0\r\n*1\r\n:1\r\n", .array([text("0"), .array([.integer(1)])])),
        ("~1\r\n_\r\n", .array([.null])),
        ("%1\r\n+role\r\n+master\r\n", .map([text("role"), text("master")])),
        (">2\r\n+message\r\n*0\r\n", .push([text("message"), .array([])])),
        ("|1\r\n+ttl\r\n:3\r\n*2\r\n:1\r\n|0\r\n:2\r\n", .array([.integer(1), .integer(2)])),
    ]

    /// Parses bytes that arrive in pieces of the given size.
    private func read(
        _ bytes: [UInt8], pieces: Int = .max, _ limits: RESPLimits = RESPLimits()
    ) throws(RESPParseError) -> [RESPValue] {
        var reader = RESPReader(limits: limits)
        var buffer = ByteBuffer()
        var values: [RESPValue] = []
        var rest = bytes[...]
        repeat {
            buffer.writeBytes(rest.prefix(pieces))
            rest = rest.dropFirst(pieces)
            while let value = try reader.next(&buffer) { values.append(value) }
        } while !rest.isEmpty
        return values
    }

    @Test(arguments: replies)
    func aReplyIsRead(wire: String, value: RESPValue) throws {
        for pieces in [1, 2, 3, .max] { #expect(try read(Array(wire.utf8), pieces: pieces) == [value]) }
    }

    @Test func repliesFollowEachOther() throws {
        let bytes = Self.replies.flatMap { Array($0.wire.utf8) }
        for pieces in [1, 7, .max] { #expect(try read(bytes, pieces: pieces) == Self.replies.map(\.value)) }
    }

    @Test(arguments: [
        "", "+OK", "+OK\r", "$5\r\nabcde", "$5\r\nabcde\r", "*2\r\n:1\r\n", "%1\r\n+a\r\n", "|1\r\n+a\r\n+b\r\n",
    ])
    func anIncompleteReplyYieldsNothing(wire: String) throws { #expect(try read(Array(wire.utf8)) == []) }

    @Test(arguments: [
        "HTTP/1.1 400 Bad Request\r\n", "\r\n", "+OK\n", ":\r\n", ":1.5\r\n", ":99999999999999999999\r\n", "$-2\r\n",
        "$3\r\nabcde\r\n", "$x\r\n", "#x\r\n", ",x\r\n", "*-5\r\n", "$?\r\n", "*?\r\n",
    ])
    func malformedInputIsRejected(wire: String) {
        #expect { try read(Array(wire.utf8)) } throws: {
            if case .malformed = $0 as? RESPParseError { true } else { false }
        }
    }

    @Test(arguments: [
        ("*2\r\n*2\r\n*2\r\n", "nesting levels"), ("*9\r\n", "values"), ("%4000000000000000000\r\n", "values"),
        ("*3\r\n:1\r\n:2\r\n*6\r\n", "values"), ("$21\r\n", "bytes"),
        ("*2\r\n$15\r\n123456789012345\r\n$15\r\n", "bytes"),
        ("*2\r\n+123456789012345\r\n-123456789012345\r\n", "bytes"),
        ("+123456789012345678901234567890123", "bytes in a line"),
    ])
    func aReplyHasBounds(wire: String, name: String) {
        var limits = RESPLimits()
        (limits.depth, limits.values, limits.maxBytes, limits.lineBytes) = (2, 8, 20, 30)
        #expect { try read(Array(wire.utf8), limits) } throws: {
            if case .beyondLimit(name, _) = $0 as? RESPParseError { true } else { false }
        }
    }

    @Test(arguments: [1, 31, .max])
    func aLineMayBeAsLongAsItsBound(pieces: Int) throws {
        var limits = RESPLimits()
        limits.lineBytes = 30
        let text = String(repeating: "a", count: 29)
        #expect(try read(Array("+\(text)\r\n".utf8), pieces: pieces, limits) == [Self.text(text)])
    }

    @Test func theBufferIsCompactedUnderContinuousInput() throws {
        var reader = RESPReader()
        var buffer = ByteBuffer(string: "+")
        for _ in 0..<10_000 {
            buffer.writeString("OK\r\n+")
            #expect(try reader.next(&buffer) == Self.text("OK"))
            #expect(try reader.next(&buffer) == nil)
        }
        #expect(buffer.capacity < 1_000)
    }

    /// Any input yields values or an error, regardless of how it is split, and never traps.
    @Test func anyInputIsParsedOrRejected() throws {
        var random = SeededRandom(test: #function)
        var limits = RESPLimits()
        (limits.depth, limits.values, limits.maxBytes, limits.lineBytes) = (4, 50, 200, 40)
        func outcome(_ bytes: [UInt8], pieces: Int) -> Result<[RESPValue], RESPParseError> {
            Result { () throws(RESPParseError) in try read(bytes, pieces: pieces, limits) }
        }
        for _ in 0..<5_000 * SeededRandom.effort {
            var bytes: [UInt8] = []
            for _ in 0...random.below(4) {
                bytes += Array((Self.replies.randomElement(using: &random)?.wire ?? "").utf8)
            }
            for _ in 0...random.below(4) where !bytes.isEmpty {
                let position = random.below(bytes.count)
                switch random.below(4) {
                case 0: bytes.remove(at: position)
                case 1: bytes.insert(random.bytes(1)[0], at: position)
                case 2: bytes[position] = Array("$*%|>:-+0123456789\r\n".utf8)[random.below(20)]
                default: break
                }
            }
            let (whole, cut) = (outcome(bytes, pieces: .max), outcome(bytes, pieces: 1 + random.below(5)))
            switch (whole, cut) {
            case (.success(let a), .success(let b)): #expect("\(a)" == "\(b)", "seed \(random.seed): \(bytes)")
            case (.failure, .failure): break
            default: Issue.record("seed \(random.seed): \(bytes): \(whole) and \(cut)")
            }
        }
    }

    @Test func aCommandIsAnArrayOfStrings() {
        var buffer = ByteBuffer()
        RESPCommand("SET", [Array("a b".utf8), [0, 255]], " PX 5").write(into: &buffer)
        let wire =
            Array("*5\r\n$3\r\nSET\r\n$3\r\na b\r\n$2\r\n".utf8) + [0, 255] + Array("\r\n$2\r\nPX\r\n$1\r\n5\r\n".utf8)
        #expect(Array(buffer.readableBytesView) == wire)
    }
}
