import Cryptography

/// A request that this server signs, such as a NOTIFY, and the verification of its responses (RFC 8945 §5.1, §5.4).
package struct TSIGRequest: Sendable {
    /// The signed message.
    package let bytes: [UInt8]
    private let key: TSIGKey
    private var priorMAC: [UInt8]
    private var isContinuation = false

    /// - Parameters:
    ///   - message: A complete message, including its ID.
    ///   - now: The time in Unix seconds.
    package init(signing message: [UInt8], with key: TSIGKey, now: Int64) {
        var record = TSIGRecord(
            keyName: key.name, algorithm: key.algorithm.wireName, timeSigned: now,
            originalID: UInt16(message.prefix(2).bigEndianValue))
        record.mac = key.mac(of: record.digestInput(message: message, priorMAC: nil, isContinuation: false))
        bytes = record.appended(to: message)
        self.key = key
        priorMAC = record.mac
    }

    /// Verifies the next message of the response, and returns it without its TSIG record. Every message must be signed.
    ///
    /// A failure changes nothing, so the caller can go on waiting for the genuine response. The error is the one that
    /// the server reported, if any. BADKEY and BADSIG are not signed, and may be forged.
    @discardableResult
    package mutating func verify(response: [UInt8], now: Int64) throws(TSIGError) -> [UInt8] {
        guard let (record, unsigned) = try TSIGRecord.split(response) else { throw .malformed }
        guard record.keyName == key.name, record.algorithm == key.algorithm.wireName else { throw .badKey }
        let reported = record.error == 0 ? nil : TSIGError(rawValue: record.error) ?? .malformed
        if record.mac.isEmpty, let reported { throw reported }
        guard key.algorithm.validMACSizes.contains(record.mac.count) else { throw .malformed }
        let mac = key.mac(of: record.digestInput(message: unsigned, priorMAC: priorMAC, isContinuation: isContinuation))
        guard Array(mac.prefix(record.mac.count)).equalsInConstantTime(record.mac) else { throw .badSignature }
        if let reported { throw reported }
        guard record.isTimely(now: now) else { throw .badTime }
        guard record.mac.count >= key.minMACSize else { throw .badTruncation }
        priorMAC = record.mac
        isContinuation = true
        return unsigned
    }
}
