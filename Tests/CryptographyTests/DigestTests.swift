import Cryptography
import RegdnsTestKit
import Testing

@Suite("Digests, HMAC and key derivation")
struct DigestTests {
    private static func text(_ text: String) -> String { hex(Array(text.utf8)) }

    @Test(
        "One-shot and incremental digests match the FIPS 180-4 examples",
        arguments: [
            (.sha1, "abc", "a9993e364706816aba3e25717850c26c9cd0d89d"),
            (.sha256, "abc", "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"),
            (.sha256, "", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"),
            (
                .sha384, "abc",
                """
                cb00753f45a35e8bb5a03d699ac65007272c32ab0eded1631a8b605a43ff5bed\
                8086072ba1e7cc2358baeca134c825a7
                """
            ),
            (
                .sha512, "abc",
                """
                ddaf35a193617abacc417349ae20413112e6fa4e89a97ea20a9eeee64b55d39a\
                2192992a274fc1a836ba3c23a3feebbd454d4423643ce80e2a9ac94fa54ca49f
                """
            ),
        ] as [(HashFunction, String, String)])
    func digests(function: HashFunction, text: String, digest: String) {
        #expect(hex(function.digest(Array(text.utf8))) == digest)
        #expect(digest.count == 2 * function.digestByteCount)
        var hash = RunningHash(function)
        for byte in text.utf8 { hash.append([byte]) }
        hash.append([])
        #expect(hex(hash.digest()) == digest)
    }

    /// RFC 4231, cases 1, 2 and 6.
    @Test(
        "HMAC matches the RFC 4231 vectors",
        arguments: [
            (
                .sha256, String(repeating: "0b", count: 20), text("Hi There"),
                "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7"
            ),
            (
                .sha384, text("Jefe"), text("what do ya want for nothing?"),
                """
                af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47e42ec3736322445e\
                8e2240ca5e69e2c78b3239ecfab21649
                """
            ),
            (
                .sha512, String(repeating: "aa", count: 131),
                text("Test Using Larger Than Block-Size Key - Hash Key First"),
                """
                80b24263c7c1a3ebb71493c1dd7be8b49b46d1f41b4aeec1121b013783f8f352\
                6b56d037e05f2598bd0fd2215d6a1e5295e64f73f63f0aec8b915a985d786598
                """
            ),
        ] as [(HashFunction, String, String, String)])
    func authenticationCodes(function: HashFunction, key: String, message: String, code: String) throws {
        let key = SecretBytes(try bytes(hex: key))
        #expect(hex(function.authenticationCode(of: try bytes(hex: message), key: key).bytes) == code)
    }

    /// RFC 5869, cases 1 to 3.
    @Test(
        "HKDF matches the RFC 5869 vectors",
        arguments: [
            (
                String(repeating: "0b", count: 22), "000102030405060708090a0b0c", "f0f1f2f3f4f5f6f7f8f9",
                "077709362c2e32df0ddc3f0dc47bba6390b6c73bb50f9c3122ec844ad7c2b3e5",
                "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf34007208d5b887185865"
            ),
            (
                hex(0..<0x50), hex(0x60..<0xb0), hex(0xb0...0xff),
                "06a6b88c5853361a06104c9ceb35b45cef760014904671014a193f40c15fc244",
                """
                b11e398dc80327a1c8e7f78c596a49344f012eda2d4efad8a050cc4c19afa97c59045a99cac7827271cb41c65e590e09\
                da3275600c2f09b8367793a9aca3db71cc30c58179ec3e87c14c01d5c1f3434f1d87
                """
            ),
            (
                String(repeating: "0b", count: 22), "", "",
                "19ef24a32c717b167f33a91d6f648bdf96596776afdb6377ac434c1c293ccb04",
                "8da4e775a563c18f715f802a063c5a31b8a11f5c5ee1879ec3454e5f3c738d2d9d201395faa4b61a96c8"
            ),
        ])
    func keys(secret: String, salt: String, info: String, extracted: String, key: String) throws {
        let (secret, salt, info) = (SecretBytes(try bytes(hex: secret)), try bytes(hex: salt), try bytes(hex: info))
        let pseudorandom = try HKDF().extract(secret, salt: salt)
        #expect(hex(pseudorandom.bytes) == extracted)
        let count = key.count / 2
        #expect(hex(try HKDF().expand(pseudorandom, info: info, count: count).bytes) == key)
        #expect(hex(try HKDF().key(of: secret, salt: salt, info: info, count: count).bytes) == key)
        #expect(hex(try HKDF().expand(pseudorandom, info: info, count: 7).bytes) == key.prefix(14))
    }

    @Test(
        "HKDF rejects output and info lengths outside its limits", arguments: [(0, 0), (255 * 32 + 1, 0), (1, 1_025)])
    func keyBounds(count: Int, info: Int) throws {
        #expect(throws: CryptographyError.self) {
            try HKDF().expand(SecretBytes([1]), info: [UInt8](repeating: 0, count: info), count: count)
        }
    }

    /// RFC 7914 §12.
    @Test(
        "scrypt matches the RFC 7914 vectors",
        arguments: [
            (
                "", "", 16, 1, 1,
                """
                77d6576238657b203b19ca42c18a0497f16b4844e3074ae8dfdffa3fede21442\
                fcd0069ded0948f8326a753a0fc81f17e8d3e0fb2e0d3628cf35e20c38d18906
                """
            ),
            (
                "password", "NaCl", 1_024, 8, 16,
                """
                fdbabe1c9d3472007856e7190d01e9fe7c6ad7cbc8237830e77376634b373162\
                2eaf30d92e22a3886ff109279d9830dac727afb94a83ee6d8360cbdfa2cc0640
                """
            ),
        ])
    func scrypt(
        passphrase: String, salt: String, rounds: Int, blockSize: Int, parallelism: Int, key: String
    ) throws {
        let scrypt = Scrypt(rounds: rounds, blockSize: blockSize, parallelism: parallelism)
        #expect(
            hex(try scrypt.key(passphrase: Array(passphrase.utf8), salt: Array(salt.utf8), count: 64).bytes) == key)
    }

    @Test(
        "scrypt rejects invalid parameters",
        arguments: [(0, 8, 1), (3, 8, 1), (1, 8, 1), (16, 0, 1), (16, 1, 0), (16, 1 << 40, 1)])
    func scryptBounds(rounds: Int, blockSize: Int, parallelism: Int) {
        #expect(throws: CryptographyError.self) {
            try Scrypt(rounds: rounds, blockSize: blockSize, parallelism: parallelism)
                .key(passphrase: [1], salt: [], count: 32)
        }
    }

    @Test("Constant-time comparison agrees with ordinary equality")
    func comparison() {
        let pairs: [([UInt8], [UInt8])] = [([], []), ([1, 2], [1, 2]), ([1, 2], [1, 3]), ([1], [1, 2]), ([], [0])]
        for (one, other) in pairs {
            #expect(one.equalsInConstantTime(other) == (one == other))
            #expect((SecretBytes(one) == SecretBytes(other)) == (one == other))
        }
        #expect([UInt8].random(count: 32) != .random(count: 32))
        #expect([UInt8].random(count: 0).isEmpty)
    }
}
