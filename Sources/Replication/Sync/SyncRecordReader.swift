/// Opens the records of a sync stream and joins them into messages. A record holds a continuation byte (1 if more
/// follows, otherwise 0) and part of a message.
struct SyncRecordReader {
    private var cipher: SyncCipher
    private let maxMessageBytes: Int
    private var message: [UInt8] = []

    init(cipher: SyncCipher, maxMessageBytes: Int) {
        self.cipher = cipher
        self.maxMessageBytes = maxMessageBytes
    }

    /// Whether a message has begun and its last record is still missing.
    var isInMessage: Bool { !message.isEmpty }

    /// Returns the message that `record` completes, or nil if more records follow.
    mutating func append(_ record: [UInt8]) throws(SyncStreamError) -> [UInt8]? {
        let part = try cipher.open(record)
        guard let more = part.first, more <= 1, more == 0 || part.count > 1 else { throw .badRecord }
        guard part.count - 1 <= maxMessageBytes - message.count else { throw .messageTooLong(limit: maxMessageBytes) }
        message += part.dropFirst()
        guard more == 0 else { return nil }
        defer { message = [] }
        return message
    }
}
