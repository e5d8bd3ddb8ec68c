import DNSServer
package import DNSWire

/// Returns the current time in Unix seconds.
package typealias TSIGClock = @Sendable () -> Int64

/// A request whose signature is valid.
package struct TSIGSession: Sendable {
    let record: TSIGRecord
    /// The request without its TSIG record.
    package let unsignedRequest: [UInt8]
    /// The untruncated MAC. It identifies the request, whatever its message ID and however its MAC was truncated.
    package let mac: [UInt8]
    /// Signs the response, or a stream of responses.
    package let signer: TSIGSigner

    package var keyName: OwnerName { record.keyName }
    /// In Unix seconds.
    package var timeSigned: Int64 { record.timeSigned }
    /// The last Unix second in which the request passes verification.
    package var validUntil: Int64 { record.timeSigned + Int64(record.fudge) }
}

/// Signs the responses to one request. Each MAC covers the previous one (RFC 8945 §5.3, §5.3.1).
package struct TSIGSigner: MessageSigner {
    /// Nil if the request's key or MAC was wrong. The response then has an empty MAC (RFC 8945 §5.3.2).
    private let key: TSIGKey?
    private let clock: TSIGClock
    /// The previous record: that of the request, with the error fields of the response.
    private var record: TSIGRecord
    private var isContinuation = false

    init(respondingTo request: TSIGRecord, key: TSIGKey?, error: TSIGError? = nil, clock: @escaping TSIGClock) {
        self.key = key
        self.clock = clock
        record = request
        record.error = error?.rawValue ?? 0
        record.otherData = []
        // The client finds the server's time here, and its own in Time Signed (RFC 8945 §5.2.3).
        if error == .badTime { record.otherData.append(bigEndian: clock(), size: TSIGRecord.timeSize) }
    }

    package var signatureSize: Int { record.wire.count - record.mac.count + (key?.algorithm.macSize ?? 0) }

    package mutating func sign(_ message: [UInt8]) -> [UInt8] {
        if record.error == 0 { record.timeSigned = clock() }
        let input = record.digestInput(message: message, priorMAC: record.mac, isContinuation: isContinuation)
        record.mac = key?.mac(of: input) ?? []
        isContinuation = true
        return record.appended(to: message)
    }
}
