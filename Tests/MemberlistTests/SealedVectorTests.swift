import Memberlist
import RegdnsTestKit
import Testing

/// Encrypted packets must be identical on every node, whichever AES library it uses.
@Suite("Encryption test vectors")
struct SealedVectorTests {
    /// Generates the bytes a0, a1, a2 and so on.
    private struct Counting: RandomNumberGenerator {
        var value: UInt64 = 0xa0

        mutating func next() -> UInt64 {
            defer { value += 1 }
            return value
        }
    }

    /// Computed with Python's `cryptography` (AESGCM). The key bytes are 0, 1, 2 and so on. The version and nonce
    /// prefix is omitted.
    static let vectors: [(keyLength: UInt8, version: Sealing.Version, plain: String, data: String, sealed: String)] = [
        (16, .plain, "68656c6c6f", "626c7565", "c2e354d71193b32b30f024f3ecf9cb2d972d5fbf1c"),
        (24, .plain, "68656c6c6f", "626c7565", "5307d20e9641fa90ab03c79325cdaa296fdf75ef68"),
        (32, .plain, "68656c6c6f", "626c7565", "8e7d10412a771e5c20cd4b3c0199b17c4989aadc06"),
        (32, .plain, "", "", "5c699625af4b93a0f8220a2a6119c5d0"),
        (
            16, .padded, "68656c6c6f", "626c7565",
            "c2e354d7118238018173be0b4d19bb6b1c08efa1d529fe7f904a0bc3c92a63c2"
        ),
        (32, .padded, "", "", "f6086c3d55db12af727597c3176ad0ce6e0695199494450fbe3fccbfcfa94849"),
        (
            32, .padded, "000102030405060708090a0b0c0d0e0f", "",
            """
            e6197e2e41ce04b86a6c8dd80b77ced160bc490082a7527c8c1e36966fbb6511\
            7552a418f6311073fc6f3f3ed0d4eac4
            """
        ),
    ]

    @Test("Encrypted packets match independently computed vectors", arguments: vectors)
    func sealed(count: UInt8, version: Sealing.Version, plain: String, data: String, sealed: String) throws {
        let key = try #require(GossipKey(bytes: Array(0..<count)))
        let (plain, data) = (try bytes(hex: plain), try bytes(hex: data))
        var random = Counting()
        let packet = try Sealing.seal(plain, key: key, version: version, data: data, random: &random)
        #expect(hex(packet) == hex([version.rawValue]) + "a0a1a2a3a4a5a6a7a8a9aaab" + sealed)
        let opened = try Sealing.open(packet[...], keys: KeyRing([key]), data: data)
        #expect(opened.plain == plain && opened.version == version)
    }
}
