import Cryptography
import Foundation
import RegdnsTestKit
import Testing

@Suite("Asymmetric keys")
struct KeyTests {
    /// RFC 7748 §6.1.
    @Test("Both sides of an X25519 exchange derive the same secret")
    func sharedSecret() throws {
        let one = try X25519PrivateKey(
            SecretBytes(bytes(hex: "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a")))
        let other = try X25519PrivateKey(
            SecretBytes(bytes(hex: "5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb")))
        #expect(hex(one.publicKey) == "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a")
        #expect(hex(other.publicKey) == "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f")
        let secret = "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742"
        #expect(hex(try one.sharedSecret(with: other.publicKey).bytes) == secret)
        #expect(hex(try other.sharedSecret(with: one.publicKey).bytes) == secret)
        #expect(X25519PrivateKey().publicKey != X25519PrivateKey().publicKey)
    }

    @Test("X25519 rejects keys of the wrong length or of small order")
    func badKeys() throws {
        let key = X25519PrivateKey()
        for count in [0, 31, 33] {
            let bytes = [UInt8](repeating: 1, count: count)
            #expect(throws: CryptographyError.self) { try X25519PrivateKey(SecretBytes(bytes)) }
            #expect(throws: CryptographyError.self) { try key.sharedSecret(with: bytes) }
        }
        for first: UInt8 in [0, 1] {
            #expect(throws: CryptographyError.self) {
                try key.sharedSecret(with: [first] + [UInt8](repeating: 0, count: 31))
            }
        }
    }

    struct Signed: Sendable {
        let algorithm: SignatureAlgorithm
        let privateParts: PrivateKeyParts
        let publicParts: PublicKeyParts
        let message: [UInt8]
        let signature: [UInt8]
    }

    /// Vectors from RFC 8032 §7.1 (test 2) and RFC 6979 §A.2.5 and §A.2.6 ("sample"), and an RSA vector generated with
    /// Python.
    static let signed = Result {
        let numbers = try RSANumbers.all.map { try bytes(hex: $0) }
        let p256 = try bytes(
            hex: """
                60fed4ba255a9d31c961eb74c6356d68c049b8923b61fa6ce669622e60f29fb6\
                7903fe1008b8bc99a41ae9e95628bc64f2f1b20c2d7e9f5177a3c294d4462299
                """)
        let p384 = try bytes(
            hex: """
                ec3a4e415b4e19a4568618029f427fa5da9a8bc4ae92e02e06aae5286b300c64def8f0ea9055866064a254515480bc13\
                8015d9b72d7d57244ea8ef9ac0c621896708a59367f9dfb9f54ca84b3f1c9db1288b231c3ae0d4fe7344fd2533264720
                """)
        return [
            Signed(
                algorithm: .ed25519,
                privateParts: .ed25519(
                    SecretBytes(try bytes(hex: "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb"))),
                publicParts: .ed25519(
                    try bytes(hex: "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c")),
                message: [0x72],
                signature: try bytes(
                    hex: """
                        92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da\
                        085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00
                        """)),
            Signed(
                algorithm: .ecdsaP256SHA256,
                privateParts: .p256(
                    SecretBytes(try bytes(hex: "c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721"))),
                publicParts: .p256(p256), message: Array("sample".utf8),
                signature: try bytes(
                    hex: """
                        efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716\
                        f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8
                        """)),
            Signed(
                algorithm: .ecdsaP384SHA384,
                privateParts: .p384(
                    SecretBytes(
                        try bytes(
                            hex: """
                                6b9d3dad2e1b8c1c05b19875b6659f4de23c3b667bf297ba9aa47740787137d8\
                                96d5724e4c70a825f872c9ea60d2edf5
                                """))),
                publicParts: .p384(p384), message: Array("sample".utf8),
                signature: try bytes(
                    hex: """
                        94edbb92a5ecb8aad4736e56c691916b3f88140666ce9fa73d64c4ea95ad133c\
                        81a648152e44acf96e36dd1e80fabe4699ef4aeb15f178cea1fe40db2603138f\
                        130e740a19624526203b6351d0a3a94fa329c145786e679e7b82c71a38628ac8
                        """)),
            Signed(
                algorithm: .rsaSHA256, privateParts: .rsa(numbers.map { SecretBytes($0) }),
                publicParts: .rsa(modulus: numbers[0], exponent: numbers[1]), message: Array("sample".utf8),
                signature: try bytes(hex: RSANumbers.signature)),
        ]
    }

    @Test("Reference signatures and our own verify, and modified ones do not")
    func signatures() throws {
        let all = try Self.signed.get()
        for signed in all {
            let key = try PublicKey(signed.publicParts)
            #expect(key.algorithm == signed.algorithm && key.parts == signed.publicParts)
            #expect(key.isSignature(signed.signature, of: signed.message))
            #expect(!key.isSignature(signed.signature, of: signed.message + [0]))
            let privateKey = try PrivateKey(signed.privateParts)
            #expect(privateKey.publicKey.parts == signed.publicParts)
            let ours = try privateKey.signature(of: signed.message)
            #expect(ours.count == signed.signature.count && key.isSignature(ours, of: signed.message))
            // ECDSA signatures are randomized, so they cannot be compared.
            if [.ed25519, .rsaSHA256].contains(signed.algorithm) { #expect(ours == signed.signature) }
            for index in signed.signature.indices {
                var changed = signed.signature
                changed[index] ^= 1
                #expect(!key.isSignature(changed, of: signed.message), "\(signed.algorithm) byte \(index)")
            }
            for count in [0, 1, signed.signature.count / 2, signed.signature.count - 1] {
                #expect(!key.isSignature(Array(signed.signature.prefix(count)), of: signed.message))
            }
            #expect(!key.isSignature(signed.signature + [0], of: signed.message))
            for other in all where other.algorithm != signed.algorithm {
                #expect(!key.isSignature(other.signature, of: other.message))
            }
        }
    }

    @Test("ECDSA signatures keep the leading zeros of r and s")
    func shortNumbers() throws {
        let key = try PrivateKey(Self.signed.get()[1].privateParts)
        // About 4 in 600 signatures have an r or s that starts with a zero byte.
        for turn in 0..<600 {
            let message = Array("\(turn)".utf8)
            let signature = try key.signature(of: message)
            #expect(signature.count == 64 && key.publicKey.isSignature(signature, of: message))
        }
    }

    @Test("Invalid key components are rejected")
    func badParts() throws {
        let p256 = [UInt8](repeating: 1, count: 64)
        for parts: PublicKeyParts in [
            .ed25519([]), .ed25519([UInt8](repeating: 1, count: 31)), .p256([]), .p256(p256), .p384(p256),
            .rsa(modulus: [], exponent: []), .rsa(modulus: [UInt8](repeating: 0xff, count: 64), exponent: [3]),
        ] {
            #expect(throws: CryptographyError.self, "\(parts)") { try PublicKey(parts) }
        }
        for parts: PrivateKeyParts in [
            .ed25519(SecretBytes([1])), .p256(SecretBytes([1])), .p384(SecretBytes(p256)),
            .p256(SecretBytes([UInt8](repeating: 0, count: 32))), .rsa([]),
        ] {
            #expect(throws: CryptographyError.self, "\(parts)") { try PrivateKey(parts) }
        }
    }

    @Test(
        "PEM keys generated by openssl are loaded if their type is supported",
        arguments: [
            (["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"], .ecdsaP256SHA256, 256),
            (["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-384"], .ecdsaP384SHA384, 384),
            (["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"], .rsaSHA256, 2_048),
            (["-algorithm", "ED25519"], .ed25519, 256),
            (["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-521"], nil, 0), (["-algorithm", "X25519"], nil, 0),
            (["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:512"], nil, 0),
        ] as [([String], SignatureAlgorithm?, Int)])
    func pem(arguments: [String], algorithm: SignatureAlgorithm?, bits: Int) async throws {
        let folder = try await TestCA()
        let (privatePath, publicPath) = (folder.path("a.key"), folder.path("a.pub"))
        try await folder.openssl(["genpkey"] + arguments + ["-out", privatePath])
        try await folder.openssl(["pkey", "-in", privatePath, "-pubout", "-out", publicPath])
        let privateText = Array(try Data(contentsOf: URL(filePath: privatePath)))
        let publicText = Array(try Data(contentsOf: URL(filePath: publicPath)))
        guard let algorithm else {
            #expect(throws: CryptographyError.self) { try PrivateKey(pem: privateText) }
            #expect(throws: CryptographyError.self) { try PublicKey(pem: publicText) }
            return
        }
        let (privateKey, publicKey) = (try PrivateKey(pem: privateText), try PublicKey(pem: publicText))
        #expect(publicKey.algorithm == algorithm && publicKey.parts == privateKey.publicKey.parts)
        #expect(publicKey.bits >= bits - 3 && publicKey.bits <= bits)
        #expect(publicKey.isSignature(try privateKey.signature(of: [1, 2, 3]), of: [1, 2, 3]))
        for text in [[], publicText, Array(privateText.prefix(privateText.count / 2))] {
            #expect(throws: CryptographyError.self) { try PrivateKey(pem: text) }
        }
        #expect(throws: CryptographyError.self) { try PublicKey(pem: privateText) }
    }
}
