import Cryptography
package import DNSServer
package import DNSWire
package import Logging
import Synchronization

/// The server's TSIG keys, which can be replaced while it runs. It verifies requests (RFC 8945 §5.2).
package final class TSIGKeyring: Sendable {
    package enum Verification: Sendable {
        case unsigned
        case verified(TSIGSession)
        /// The response is NOTAUTH with the record that `signer` adds, or FORMERR if the request is malformed.
        case failed(TSIGError, keyName: OwnerName?, signer: TSIGSigner?)
    }

    package enum Authentication: Sendable {
        case unsigned
        /// All further responses are signed.
        case signed(TSIGSession)
        /// The error response has been sent.
        case rejected
    }

    /// The numbers of signed requests, by result.
    struct Counts {
        var verified = 0
        var failed: [TSIGError: Int] = [:]
    }

    package let clock: TSIGClock
    private let keys = Mutex<[OwnerName: TSIGKey]>([:])
    private let counters = Mutex(Counts())
    private let log: RateLimitedLog

    package init(keys: [TSIGKey], logger: Logger, clock: @escaping TSIGClock) {
        self.clock = clock
        log = RateLimitedLog(logger, clock: clock)
        use(keys)
    }

    /// Replaces all keys. Responses that have begun keep their key.
    package func use(_ keys: [TSIGKey]) {
        let byName = Dictionary(keys.map { ($0.name, $0) }) { first, _ in first }
        self.keys.withLock { $0 = byName }
    }

    package func key(named name: OwnerName) -> TSIGKey? { keys.withLock { $0[name] } }
    package var keyCount: Int { keys.withLock { $0.count } }
    var counts: Counts { counters.withLock { $0 } }

    /// Verifies a request for a `MessageHandler`. It responds to a request with a bad signature, and otherwise makes
    /// `responses` sign what the handler sends.
    package func authenticate(
        _ request: HandlerRequest, on responses: inout ResponseStream
    ) async throws -> Authentication {
        switch verify(request.bytes) {
        case .unsigned: return .unsigned
        case .verified(let session):
            counters.withLock { $0.verified += 1 }
            responses.signer = session.signer
            return .signed(session)
        case .failed(let error, let keyName, let signer):
            counters.withLock { $0.failed[error, default: 0] += 1 }
            log.warning(
                "TSIG verification failed",
                metadata: [
                    "client": "\(request.client)", "key": "\(keyName?.textWithoutFinalDot ?? "none")",
                    "reason": "\(error): \(error.explanation)",
                ])
            responses.signer = signer
            try await responses.send(request.emptyResponse(error == .malformed ? .formErr : .notAuth))
            return .rejected
        }
    }

    /// Checks the key, the MAC, the time and the truncation of a request, in that order.
    package func verify(_ request: [UInt8]) -> Verification {
        let parts: (record: TSIGRecord, unsigned: [UInt8])?
        do { parts = try TSIGRecord.split(request) } catch { return .failed(error, keyName: nil, signer: nil) }
        guard let (record, unsigned) = parts else { return .unsigned }
        func failure(_ error: TSIGError, signedWith key: TSIGKey?) -> Verification {
            let signer = TSIGSigner(respondingTo: record, key: key, error: error, clock: clock)
            return .failed(error, keyName: record.keyName, signer: signer)
        }

        guard let key = key(named: record.keyName), key.algorithm.wireName == record.algorithm else {
            return failure(.badKey, signedWith: nil)
        }
        guard key.algorithm.validMACSizes.contains(record.mac.count) else {
            return .failed(.malformed, keyName: record.keyName, signer: nil)
        }
        let mac = key.mac(of: record.digestInput(message: unsigned, priorMAC: nil, isContinuation: false))
        guard Array(mac.prefix(record.mac.count)).equalsInConstantTime(record.mac) else {
            return failure(.badSignature, signedWith: nil)
        }
        guard record.isTimely(now: clock()) else { return failure(.badTime, signedWith: key) }
        guard record.mac.count >= key.minMACSize else { return failure(.badTruncation, signedWith: key) }
        let signer = TSIGSigner(respondingTo: record, key: key, clock: clock)
        return .verified(TSIGSession(record: record, unsignedRequest: unsigned, mac: mac, signer: signer))
    }
}
