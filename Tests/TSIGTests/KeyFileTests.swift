import Cryptography
import DNSWire
import Testing

@testable import TSIG

struct KeyFileTests {
    @Test(
        "The spellings of BIND and dhcpd give the same key",
        arguments: [
            "key \"dhcp\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2Vj//V0\";\n};\n",
            "KEY DHCP. { Secret c2Vj//V0; Algorithm \"HMAC-SHA256\"; }",
            "\u{feff}# a\n// b\n/* c\n */ key dhcp{algorithm hmac-sha256; # d\nsecret \"c2Vj\n //V0\";}; // e",
        ])
    func spellings(text: String) throws {
        let secret = SecretBytes([0x73, 0x65, 0x63, 0xff, 0xf5, 0x74])
        let key = TSIGKey(name: try OwnerName("dhcp"), algorithm: .sha256, secret: secret)
        #expect(try TSIGKeyFile.parse(text).map(\.key) == [key])
    }

    @Test("A generated key can be read, whatever its name", arguments: ["dhcp@lan.test", "a$b", "(a)"])
    func specialName(text: String) throws {
        let name = try #require(TSIGKeyFile.keyName(text))
        #expect(try TSIGKeyFile.parse(TSIGKeyFile.generate(name: name, algorithm: .sha256)).map(\.key.name) == [name])
    }

    @Test("Generated keys can be concatenated, and a suffix allows truncation")
    func severalKeys() throws {
        let generated = try TSIGAlgorithm.allCases.map { TSIGKeyFile.generate(name: try OwnerName("k"), algorithm: $0) }
        let text = generated.joined(separator: "\n") + "\nkey short { algorithm hmac-sha256-128; secret c2VjcmV0; };"
        let statements = try TSIGKeyFile.parse(text)
        #expect(statements.map(\.key.minMACSize) == [20, 28, 32, 48, 64, 16])
        #expect(statements.map(\.line) == [1, 5, 9, 13, 17, 21])
    }

    private static let errors: [(String, String)] = [
        ("c2VjcmV0", "1: expected a 'key' statement"),
        ("\nkey { secret c2VjcmV0; }", "2: expected a domain name after 'key'"),
        ("key k {\nsecret c2VjcmV0;\n};", "1: key 'k' has no algorithm"),
        ("key k {\nalgorithm c2VjcmV0; secret hmac-sha256; };", "2: key 'k' has an unknown algorithm"),
        ("key k { algorithm hmac-md5; secret c2VjcmV0; };", "1: key 'k' uses hmac-md5, which RFC 8945 forbids"),
        ("key k { algorithm hmac-sha1;\nsecret c2VjcmV0!; };", "2: the secret of key 'k' is not valid base64"),
        ("key k { algorithm hmac-sha1; secret \"\"; };", "1: the secret of key 'k' is empty"),
        ("key k {\nsecret \"c2VjcmV0;\n};", "2: the closing quote is missing"),
        ("key k {\nsecret c2VjcmV0\n};", "2: expected a value and ';' after 'secret' in key 'k'"),
        ("key k { c2VjcmV0; };", "1: expected 'algorithm', 'secret' or '}' in key 'k'"),
        ("key k { secret c2VjcmV0; secret c2VjcmV0; };", "1: key 'k' has more than one secret"),
        ("\n/* key", "2: the comment has no end"),
    ]

    @Test("Errors have a line number and never quote the secret", arguments: errors)
    func invalid(text: String, expected: String) {
        let error = #expect(throws: TSIGKeyFile.SyntaxError.self) { try TSIGKeyFile.parse(text) }
        #expect(error.map { "\($0.line): \($0.why)" } == expected)
    }
}
