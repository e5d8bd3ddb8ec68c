import NIOCore

@testable import GRPC

/// A size limit, a read size, and length-prefixed messages. The result must not depend on the reads, and framing the
/// messages again must restore the input.
struct GRPCMessagePart: FuzzPart {
    var maximumLength: Int { 1_024 }

    func seeds() throws -> [[UInt8]] {
        let (short, long) = (FrameScript.message([1, 2, 3]), FrameScript.message(Array(repeating: 7, count: 700)))
        return [short + FrameScript.message([]) + short, long + [0, 0], FrameScript.message([1], flag: 1)]
            .map { [254, 3] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let (limit, readSize) = (Int(input.byte()), input.byte())
        let reader = MessageReader(maxBytes: 4 * limit, encoding: limit % 16 == 15 ? "gzip" : "identity")
        let stream = input.rest()
        let (messages, status) = Self.parse([stream[...]], reader)
        let (divided, dividedStatus) = Self.parse(stream.reads(of: readSize), reader)
        try check(divided == messages && dividedStatus == status, "reads of \(readSize) bytes change the result")
        try check(messages.allSatisfy { $0.readableBytes <= 4 * limit }, "a message exceeds the limit")
        let framed = MessageFraming.frame(of: messages[...], allocator: ByteBufferAllocator())
        try check(stream.starts(with: framed.readableBytesView), "round trip")
        var rest = FuzzInput(Array(stream.dropFirst(framed.readableBytes + 1)))
        let length = Int(rest.integer(UInt32.self))
        try check(
            status != nil || framed.readableBytes + 5 + length > stream.count, "a complete message is not returned")
    }

    private static func parse(_ reads: [ArraySlice<UInt8>], _ reader: MessageReader) -> ([ByteBuffer], GRPCStatus?) {
        var (reader, messages) = (reader, [ByteBuffer]())
        do {
            for read in reads {
                reader.append(ByteBuffer(bytes: read))
                while let message = try reader.next() { messages.append(message) }
            }
        } catch {
            return (messages, error)
        }
        return (messages, nil)
    }
}
