import Basics
import Cryptography
import DNSServer
import DNSWire
import Logging
import Testing

@testable import TSIG

struct SignatureTests {
    private static let now: Int64 = 1_700_000_000
    private static let query = bytes("123401000001000000000000076578616d706c6503636f6d0000060001")
    private static let response = bytes("123481000001000000000000076578616d706c6503636f6d0000060001")

    private static func bytes(_ hex: String) -> [UInt8] { HexText.decode(Array(hex.utf8)) ?? [] }

    private static func key(
        _ name: String = "test.key", _ algorithm: TSIGAlgorithm = .sha256,
        secret: String = "0123456789abcdef0123456789abcdef", minMACSize: Int? = nil
    ) throws -> TSIGKey {
        TSIGKey(
            name: try OwnerName(name), algorithm: algorithm, secret: SecretBytes(secret.utf8), minMACSize: minMACSize)
    }

    private static func keyring(_ key: TSIGKey) -> TSIGKeyring {
        TSIGKeyring(keys: [key], logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }) { now }
    }

    /// Returns the signed query after `change` has edited its TSIG record.
    private static func request(
        _ key: TSIGKey, at time: Int64 = now, _ change: (inout TSIGRecord) -> Void = { _ in }
    ) throws -> [UInt8] {
        var record = try record(of: TSIGRequest(signing: query, with: key, now: time).bytes)
        change(&record)
        return record.appended(to: query)
    }

    private static func record(of message: [UInt8]) throws -> TSIGRecord {
        try #require(try TSIGRecord.split(message)).record
    }

    private static func session(_ request: [UInt8], _ key: TSIGKey) -> TSIGSession? {
        if case .verified(let session) = keyring(key).verify(request) { session } else { nil }
    }

    private static func error(_ request: [UInt8], _ key: TSIGKey) -> TSIGError? {
        if case .failed(let error, _, _) = keyring(key).verify(request) { error } else { nil }
    }

    @Test("A request and a stream of responses have the MACs that dnspython computes")
    func knownMACs() throws {
        var request = TSIGRequest(signing: Self.query, with: try Self.key(), now: Self.now)
        var signer = try #require(Self.session(request.bytes, try Self.key())).signer
        let responses = [signer.sign(Self.response), signer.sign(Self.response)]
        let macs = try ([request.bytes] + responses).map { HexText.lower(try Self.record(of: $0).mac) }
        let expected = [
            "f71484263499b54954caa9a06c42129152a33ccacefee981be138589ad3751a4",
            "aa6eb6f93cd045cc2c54a25d4c50ed90fd26b053b74d6e037388c957096b69d8",
            "95c79cb3757638e8e5603e5e105b7c718189621dab358ff8acdd581aa63a831d",
        ]
        #expect(macs == expected)
        #expect(responses[0].count == Self.response.count + signer.signatureSize)
        #expect(throws: TSIGError.badSignature) { try request.verify(response: responses[1], now: Self.now) }
        #expect(throws: TSIGError.malformed) { try request.verify(response: Self.response, now: Self.now) }
        let verified = try responses.map { try request.verify(response: $0, now: Self.now) }
        #expect(verified == [Self.response, Self.response])
    }

    @Test("The key, the MAC, the time and the truncation are checked in that order")
    func order() throws {
        let (key, wrong, late) = (try Self.key(), try Self.key(secret: "other"), Self.now - 301)
        let truncate: (inout TSIGRecord) -> Void = { $0.mac.removeLast(16) }
        let cases: [([UInt8], TSIGError?)] = [
            (try Self.request(Self.key("other", secret: "other"), at: late, truncate), .badKey),
            (try Self.request(Self.key("test.key", .sha512)), .badKey),
            (try Self.request(wrong, at: late, truncate), .badSignature),
            (try Self.request(key, at: late, truncate), .badTime),
            (try Self.request(key, at: Self.now + 301), .badTime),
            (try Self.request(key, at: Self.now, truncate), .badTruncation),
            (try Self.request(key) { $0.mac.removeLast(17) }, .malformed),
            (try Self.request(key) { $0.mac = [] }, .malformed),
            (try Self.request(key) { $0.mac.append(0) }, .malformed),
            (try Self.record(of: Self.request(key)).appended(to: Self.request(key)), .malformed),
            (try Self.request(key, at: Self.now - 300), nil),
        ]
        #expect(cases.map { Self.error($0.0, key) } == cases.map(\.1))
    }

    @Test("BADTIME is signed and has both times, and BADSIG has no MAC")
    func errorResponses() throws {
        func response(to request: [UInt8]) throws -> [UInt8] {
            guard case .failed(_, _, var signer?) = Self.keyring(try Self.key()).verify(request) else { return [] }
            return signer.sign(Self.response)
        }
        var late = TSIGRequest(signing: Self.query, with: try Self.key(), now: 5)
        let badTime = try response(to: late.bytes)
        let record = try Self.record(of: badTime)
        #expect(record.timeSigned == 5 && record.otherData[...].bigEndianValue == Self.now && record.mac.count == 32)
        #expect(throws: TSIGError.badTime) { try late.verify(response: badTime, now: 5) }
        let badSignature = try Self.record(of: response(to: Self.request(Self.key(secret: "other"))))
        #expect(badSignature.error == 16 && badSignature.mac.isEmpty)
    }

    @Test("Another message ID or a truncated MAC identifies the same request", arguments: TSIGAlgorithm.allCases)
    func identity(algorithm: TSIGAlgorithm) throws {
        let key = try Self.key("test.key", algorithm, minMACSize: algorithm.macSize - 1)
        let original = try #require(Self.session(try Self.request(key), key))
        var changed = try Self.request(key) { $0.mac.removeLast() }
        changed[0] ^= 0xff
        #expect(Self.session(changed, key)?.mac == original.mac)
    }

    @Test("No changed bit and no prefix of a request is accepted")
    func corruption() throws {
        let key = try Self.key()
        let request = try Self.request(key)
        for index in 2..<request.count {
            var changed = request
            changed[index] ^= 1
            #expect(Self.session(changed, key) == nil && Self.session(Array(request[..<index]), key) == nil)
        }
    }

    @Test("A signed query gets its options before the signature, and TC if it does not fit", arguments: [false, true])
    func signedQuery(isLarge: Bool) async throws {
        var request = TSIGRequest(signing: Self.query, with: try Self.key(), now: Self.now)
        let message = HandlerRequest(bytes: request.bytes, client: IPAddress(octets: []), isTCP: false) { query in
            query == Self.query ? Self.response + [UInt8](repeating: 0, count: isLarge ? 450 : 0) : []
        }
        // Stands in for the EDNS options, by setting RA.
        var responses = ResponseStream(maxMessageSize: 512, writer: nil) { message, _ in
            Array(message[..<3]) + [0x80] + message[4...]
        }
        try await SignedQueryHandler(keyring: Self.keyring(Self.key())).respond(to: message, on: &responses)
        let flags = try Message(reading: request.verify(response: responses.first ?? [], now: Self.now)).flags
        #expect(flags.contains(.recursionAvailable) && flags.contains(.truncated) == isLarge)
    }
}
