import Cryptography
import RegdnsTestKit
import Testing

@Suite("AES-GCM")
struct AESGCMTests {
    private static let key = "feffe9928665731c6d6a8f9467308308"
    private static let text = """
        d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72\
        1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39
        """
    private static let data = "feedfacedeadbeeffeedfacedeadbeefabaddad2"
    private static let zeros = String(repeating: "00", count: 16)

    /// Test cases 1, 2, 4, 7, 8, 10, 13, 14 and 16 of the GCM proposal that became NIST SP 800-38D.
    static let vectors: [(key: String, nonce: String, text: String, data: String, sealed: String)] = [
        (zeros, nothing, "", "", "58e2fccefa7e3061367f1d57a4e7455a"),
        (zeros, nothing, zeros, "", "0388dace60b6a392f328c2b971b2fe78ab6e47d42cec13bdf53a67b21257bddf"),
        (
            key, nonce, text, data,
            """
            42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e21d514b25466931c7d8f6a5aac84aa05\
            1ba30b396a0aac973d58e0915bc94fbc3221a5db94fae95ae7121a47
            """
        ),
        (zeros + zeros.prefix(16), nothing, "", "", "cd33b28ac773f74ba00ed1f312572435"),
        (
            zeros + zeros.prefix(16), nothing, zeros, "",
            "98e7247c07f0fe411c267e4384b0f6002ff58d80033927ab8ef4d4587514f0fb"
        ),
        (
            key + key.prefix(16), nonce, text, data,
            """
            3980ca0b3c00e841eb06fac4872a2757859e1ceaa6efd984628593b40ca1e19c7d773d00c144c525ac619d18c84a3f47\
            18e2448b2fe324d9ccda27102519498e80f1478f37ba55bd6d27618c
            """
        ),
        (zeros + zeros, nothing, "", "", "530f8afbc74536b9a963b4f1c4cb738b"),
        (zeros + zeros, nothing, zeros, "", "cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919"),
        (
            key + key, nonce, text, data,
            """
            522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa8cb08e48590dbb3da7b08b1056828838\
            c5f61e6393ba7a0abcc9f66276fc6ece0f4e1768cddf8853bb2d551b
            """
        ),
    ]
    private static let nothing = String(repeating: "00", count: 12)
    private static let nonce = "cafebabefacedbaddecaf888"

    /// The same context alternates between sealing and opening.
    @Test("The NIST vectors pass repeatedly with one cipher instance", arguments: vectors)
    func knownTexts(key: String, nonce: String, text: String, data: String, sealed: String) throws {
        let cipher = try AESGCM(key: SecretBytes(try bytes(hex: key)))
        let (nonce, text, data) = (try bytes(hex: nonce), try bytes(hex: text), try bytes(hex: data))
        let expected = try bytes(hex: sealed)
        for _ in 0..<3 {
            #expect(try cipher.seal(text, nonce: nonce, authenticating: data) == expected)
            #expect(try cipher.open(expected[...], nonce: nonce, authenticating: data) == text)
            #expect(throws: CryptographyError.notAuthentic) {
                try cipher.open((expected.dropLast() + [expected.last.map { ~$0 } ?? 0])[...], nonce: nonce)
            }
            #expect(try cipher.seal(text, nonce: nonce, authenticating: data, after: [1, 2]) == [1, 2] + expected)
        }
    }

    @Test("Opening fails after a bit flip or truncation, or with the wrong nonce, data or key")
    func damage() throws {
        let cipher = try AESGCM(key: SecretBytes([UInt8](repeating: 1, count: 16)))
        let nonce = [UInt8](repeating: 2, count: 12)
        let sealed = try cipher.seal([1, 2, 3], nonce: nonce, authenticating: [4])
        func refused(
            _ sealed: [UInt8], _ nonce: [UInt8] = [UInt8](repeating: 2, count: 12), _ data: [UInt8] = [4],
            by cipher: AESGCM
        ) -> Bool {
            do throws(CryptographyError) {
                _ = try cipher.open(sealed[...], nonce: nonce, authenticating: data)
                return false
            } catch {
                return error == .notAuthentic
            }
        }
        #expect(!refused(sealed, by: cipher))
        for bit in 0..<sealed.count * 8 {
            var changed = sealed
            changed[bit / 8] ^= 1 << UInt8(bit % 8)
            #expect(refused(changed, by: cipher), "bit \(bit)")
        }
        for count in 0..<sealed.count { #expect(refused(Array(sealed[..<count]), by: cipher)) }
        #expect(refused(sealed, [UInt8](repeating: 3, count: 12), by: cipher))
        #expect(refused(sealed, nonce, [], by: cipher))
        #expect(refused(sealed, by: try AESGCM(key: SecretBytes([UInt8](repeating: 3, count: 16)))))
    }

    @Test("Keys and nonces of invalid lengths are rejected")
    func lengths() throws {
        for count in 0..<40 where ![16, 24, 32].contains(count) {
            let key = SecretBytes([UInt8](repeating: 0, count: count))
            #expect(throws: CryptographyError.self) { try AESGCM(key: key) }
        }
        let cipher = try AESGCM(key: SecretBytes([UInt8](repeating: 0, count: 32)))
        for count in [0, 11, 13, 16] {
            let nonce = [UInt8](repeating: 0, count: count)
            #expect(throws: CryptographyError.self) { try cipher.seal([1], nonce: nonce) }
            #expect(throws: CryptographyError.self) { try cipher.open([UInt8](0..<20)[...], nonce: nonce) }
        }
    }

    @Test("One cipher can be used from many threads")
    func threads() async throws {
        let cipher = try AESGCM(key: SecretBytes([UInt8](repeating: 7, count: 32)))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in UInt8(0)..<8 {
                group.addTask {
                    let text = [UInt8](repeating: number, count: 100 * Int(number))
                    for turn in UInt8(0)..<100 {
                        let nonce = [number, turn] + [UInt8](repeating: 0, count: 10)
                        let opened = try cipher.open(cipher.seal(text, nonce: nonce)[...], nonce: nonce)
                        #expect(opened == text)
                    }
                }
            }
            try await group.waitForAll()
        }
    }
}
