import DNSServer
import DNSWire

/// Packs the records of a transfer into messages with compressed names (RFC 5936 §2.2).
struct TransferEncoder: Sendable {
    /// A record that does not fit in any message.
    struct RecordTooLargeError: Error, CustomStringConvertible {
        let description: String
    }

    /// The size at which a message ends. Compression pointers reach only this far.
    static let preferredSize = 16_384

    var flags: MessageFlags
    private let id: UInt16
    private let question: Question
    private let edns: EDNS?
    private let maxSize: Int
    private var records: RecordSequence
    private var pending: ResourceRecord?
    /// The number of records in the messages so far.
    private(set) var recordCount = 0

    /// - Parameter maxSize: The size in bytes of the largest message that can be sent.
    init(_ records: RecordSequence, for request: TransferRequest, maxSize: Int) {
        let query = request.raw.parsed
        id = query.id
        flags = query.recursionDesired ? [.response, .authoritative, .recursionDesired] : [.response, .authoritative]
        question = request.question
        edns = query.hasEDNS ? EDNS(dnssecOK: query.dnssecOK) : nil
        self.maxSize = maxSize
        self.records = records
        pending = self.records.next()
    }

    var isFinished: Bool { pending == nil }

    mutating func nextMessage() throws(RecordTooLargeError) -> [UInt8] {
        var writer = ResponseWriter(limit: maxSize, id: id, flags: flags, question: question, edns: edns)
        writer.preserveCase()
        while let record = pending, writer.limit - writer.remainingCapacity < Self.preferredSize {
            guard writer.append(.answer, record) else {
                guard writer.count(of: .answer) == 0 else { break }
                throw RecordTooLargeError(
                    description: "the \(record.type) record at \(record.owner) does not fit in \(maxSize) bytes")
            }
            recordCount += 1
            pending = records.next()
        }
        // A record that did not fit has set TC, but goes into the next message.
        writer.flags = flags
        return writer.finish()
    }
}
