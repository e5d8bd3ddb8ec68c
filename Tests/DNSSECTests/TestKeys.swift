import DNSServer
import DNSWire

@testable import DNSSEC

/// Keys and records for the tests.
enum TestKeys {
    /// The first example of RFC 8080 §6.1.
    static let ed25519Public = "example.com. 3600 IN DNSKEY 257 3 15 l02Woi0iS8Aa25FQkUd9RMzZHJpBoRQwAQEX1SxZJA4=\n"
    static let ed25519Private = """
        Private-key-format: v1.2
        Algorithm: 15 (ED25519)
        PrivateKey: ODIyNjAzODQ2MjgwODAxMjI2NDUxOTAyMDQxNDIyNjI=

        """

    static func read(_ publicText: String = ed25519Public, _ privateText: String = ed25519Private) throws -> KeyPair {
        try KeyPair(basename: "K", publicText: publicText, privateText: privateText)
    }

    static func generate(
        _ algorithm: GeneratedKey.Algorithm = .ed25519, ksk: Bool = true, zone: String = "example.com",
        times: [KeyTiming.Event: Int64] = [:]
    ) throws -> KeyPair {
        let new = try GeneratedKey(zone: OwnerName(zone), algorithm: algorithm, isKeySigningKey: ksk, nowSeconds: 0)
        var key = try read(new.publicText, new.privateText)
        key.timing.times = times
        return key
    }

    static func rrset(_ owner: String, _ type: RRType, _ data: String..., ttl: UInt32 = 3_600) throws -> Zone.RRset {
        Zone.RRset(
            owner: try OwnerName(owner), type: type, ttl: ttl,
            rdata: try data.map { try RecordText.parse(type: type, text: $0) })
    }
}
