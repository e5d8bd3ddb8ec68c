import Cryptography
import DNSWire
import Logging

@testable import TSIG

/// A DNS message. It is verified as it is, and then signed: the signature must hold until the message is changed.
struct SignaturePart: FuzzPart {
    private static let now: Int64 = 1_700_000_000

    private static let keys = TSIGAlgorithm.allCases.compactMap { algorithm in
        (try? OwnerName("\(algorithm).key")).map {
            TSIGKey(name: $0, algorithm: algorithm, secret: SecretBytes("secret".utf8))
        }
    }

    private static let keyring = TSIGKeyring(
        keys: keys, logger: Logger(label: "fuzz") { _ in SwiftLogNoOpLogHandler() }
    ) { now }

    /// A query with each key, with a stale time and with a truncated MAC, and the responses.
    static func signedMessages() throws -> [[UInt8]] {
        let query = ResponseWriter(limit: 512, id: 1, flags: [], question: Question(name: .root, type: .soa)).finish()
        var messages = keys.map { TSIGRequest(signing: query, with: $0, now: now).bytes }
        messages.append(TSIGRequest(signing: query, with: keys[0], now: now - 1_000).bytes)
        if var record = try TSIGRecord.split(messages[0])?.record {
            record.mac.removeLast()
            messages.append(record.appended(to: query))
        }
        return messages + messages.compactMap { response(query, after: keyring.verify($0)) }
    }

    func seeds() throws -> [[UInt8]] { try Self.signedMessages() + DNSMessagePart.vectors().prefix(8) }

    func run(_ input: [UInt8]) throws {
        let verification = Self.keyring.verify(input)
        if let response = Self.response(Array(repeating: 0, count: 12), after: verification) {
            try check(try TSIGRecord.split(response) != nil, "the response has no signature")
        }
        let key = Self.keys[Int(input.first ?? 0) % Self.keys.count]
        var request = TSIGRequest(signing: input, with: key, now: Self.now)
        var copy = request
        try check((try? copy.verify(response: input, now: Self.now)) == nil, "accepted a request as its own response")
        guard case .unsigned = verification else { return }

        guard case .verified(let session) = Self.keyring.verify(request.bytes) else {
            throw Finding("a signed message failed verification")
        }
        try checkEqual(session.unsignedRequest, input, "message without its signature")
        try check(session.keyName == key.name && session.validUntil > session.timeSigned, "wrong key or time")
        var signer = session.signer
        for _ in 0..<2 {
            let size = signer.signatureSize
            let response = signer.sign(input)
            try checkEqual(response.count, input.count + size, "size of the signed response")
            try checkEqual(try request.verify(response: response, now: Self.now), input, "response")
        }

        // The ID is not signed, so it can select the byte to change.
        var changed = request.bytes
        changed[2 + Int(input[1]) % (input.count - 2)] ^= 1 << (input[0] & 7)
        if case .verified = Self.keyring.verify(changed) { throw Finding("a changed message passed verification") }
    }

    private static func response(_ message: [UInt8], after verification: TSIGKeyring.Verification) -> [UInt8]? {
        var signer: TSIGSigner? =
            switch verification {
            case .unsigned: nil
            case .verified(let session): session.signer
            case .failed(_, _, let signer): signer
            }
        return signer?.sign(message)
    }
}
