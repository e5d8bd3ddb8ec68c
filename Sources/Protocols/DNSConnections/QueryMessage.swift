import DNSWire
import NIOCore

/// An encoded query. Each transport sends it with an ID of its own choice, and the response gets the original back.
struct QueryMessage {
    /// Encrypted queries are padded to a multiple of this length (RFC 8467 §4.1).
    private static let paddingBlockLength = 128
    private static let optionHeaderLength = 4

    private let bytes: [UInt8]
    private let question: Question?

    /// Returns nil if `bytes` is not a DNS message.
    init?(_ bytes: [UInt8], isPadded: Bool) {
        do {
            var reader = try MessageReader(bytes)
            question = try reader.nextQuestion()
            self.bytes = isPadded ? try Self.padded(&reader) : bytes
        } catch {
            return nil
        }
    }

    var length: Int { bytes.count }

    func write(id: UInt16, to buffer: inout ByteBuffer) {
        buffer.writeInteger(id)
        buffer.writeBytes(bytes[2...])
    }

    /// Returns `message` with the query's original ID, or nil if it is not a response to the query's question (RFC 7766
    /// §7). A server that cannot parse a query may omit the question section.
    func response(from message: ByteBuffer) -> [UInt8]? {
        var response = Array(message.readableBytesView)
        do {
            var reader = try MessageReader(response)
            guard reader.flags.contains(.response) else { return nil }
            if let echoed = try reader.nextQuestion() {
                guard let question, echoed.type == question.type, echoed.rrClass == question.rrClass,
                    echoed.name.folded == question.name.folded
                else { return nil }
            }
        } catch {
            return nil
        }
        response.replaceSubrange(..<2, with: bytes[..<2])
        return response
    }

    /// Appends a padding option (RFC 7830) if the message ends with an OPT record that has none.
    private static func padded(_ reader: inout MessageReader) throws(WireError) -> [UInt8] {
        var last: MessageReader.LocatedRecord?
        while let record = try reader.nextRecord() { last = record }
        let bytes = reader.octets
        guard let last, last.record.type == .opt, !hasPadding(last.record.rdata) else { return bytes }
        let blockCount = (bytes.count + optionHeaderLength + paddingBlockLength - 1) / paddingBlockLength
        guard let length = UInt16(exactly: blockCount * paddingBlockLength) else { return bytes }
        let optionLength = Int(length) - bytes.count
        var buffer = ByteBuffer(bytes: bytes)
        buffer.setInteger(UInt16(last.rdataRange.count + optionLength), at: last.rdataRange.lowerBound - 2)
        buffer.writeMultipleIntegers(EDNSOptionCode.padding.rawValue, UInt16(optionLength - optionHeaderLength))
        buffer.writeRepeatingByte(0, count: optionLength - optionHeaderLength)
        return Array(buffer.readableBytesView)
    }

    private static func hasPadding(_ options: [UInt8]) -> Bool {
        var options = ByteBuffer(bytes: options)
        while let code = options.readInteger(as: UInt16.self), options.readLengthPrefixedSlice(as: UInt16.self) != nil {
            if code == EDNSOptionCode.padding.rawValue { return true }
        }
        return false
    }
}
