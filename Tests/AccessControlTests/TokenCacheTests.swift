import Cryptography
import RegdnsTestKit
import Testing

@testable import AccessControl

struct TokenCacheTests {
    private static func hash(_ number: Int) -> TokenHash { TokenHash("token \(number)") }

    @Test("A token's hash depends on every byte and on the length")
    func hashCoversWholeToken() {
        let zeros = (0...40).map { String(repeating: "\0", count: $0) }
        let variants = (1...40).flatMap { count in (0..<count).map { zeros[$0] + "a" + zeros[count - $0 - 1] } }
        let tokens = zeros + variants
        #expect(Set(tokens.map(TokenHash.init)).count == tokens.count)
        #expect(tokens.map(TokenHash.init) == tokens.map(TokenHash.init))
    }

    @Test("A token is cached until it expires")
    func ends() {
        var cache = TokenCache<Int>()
        #expect(cache.content(of: Self.hash(1), at: 0) == nil)
        cache.insert(1, until: 10, of: Self.hash(1))
        #expect(cache.content(of: Self.hash(1), at: 9.5) == 1)
        #expect(cache.content(of: Self.hash(1), at: 10) == nil)
        #expect(cache.counts == counts(cached: 0, hits: 1, misses: 2, evicted: 0))
        cache.insert(2, until: nil, of: Self.hash(2))
        cache.clear()
        #expect(cache.content(of: Self.hash(2), at: 0) == nil)
    }

    @Test("A full cache evicts the tokens that are not in use")
    func capacity() {
        var cache = TokenCache<Int>(capacity: 20)
        cache.insert(0, until: nil, of: Self.hash(0))
        for number in 1..<100 {
            cache.insert(number, until: nil, of: Self.hash(number))
            #expect(cache.content(of: Self.hash(0), at: 0) == 0)
            #expect(cache.counts.cached <= 20)
        }
        #expect(cache.content(of: Self.hash(1), at: 0) == nil)
        #expect(cache.counts.evicted > 70)
    }

    private func counts(cached: Int, hits: Int, misses: Int, evicted: Int) -> TokenCacheStatistics {
        var counts = TokenCacheStatistics()
        (counts.cached, counts.hits, counts.misses, counts.evicted) = (cached, hits, misses, evicted)
        return counts
    }

    @Test("A password hash matches only its own password")
    func passwords() throws {
        let hash = try PasswordHash(of: "päss word")
        let read = try #require(PasswordHash(hash.description))
        #expect(try read.matches("päss word") && !read.matches("päss  word") && !read.matches(""))
        #expect(try PasswordHash(of: "päss word").description != hash.description)
        // RFC 7914 §12.
        let key = "_bq-HJ00cgB4VucZDQHp_nxq18vII3gw53N2Y0s3MWIurzDZLiKjiG_xCSedmDDaxyevuUqD7m2DYMvfoswGQA"
        #expect(try PasswordHash("$scrypt$ln=10,r=8,p=16$TmFDbA$" + key)?.matches("password") == true)
        for text in [
            "", "secret", "$scrypt$ln=15,r=8,p=1$YQ", "$scrypt$ln=15,r=8,p=1$$AAAAAAAAAAAAAAAAAAAAAA",
            "$scrypt$ln=15,r=8,p=1$YQ$AAAA", "$scrypt$ln=24,r=64,p=1$YQ$AAAAAAAAAAAAAAAAAAAAAA",
            "$scrypt$r=8,ln=15,p=1$YQ$AAAAAAAAAAAAAAAAAAAAAA", "$argon2$ln=15,r=8,p=1$YQ$AAAAAAAAAAAAAAAAAAAAAA",
        ] { #expect(PasswordHash(text) == nil, "\(text)") }
    }

    @Test("A user file round-trips, and errors name the invalid line")
    func users() throws {
        let hash = "$scrypt$ln=1,r=1,p=1$YQ$AAAAAAAAAAAAAAAAAAAAAA"
        let password = try #require(PasswordHash(hash))
        let line = UserFile.line(name: "a b", password: password, namespace: "#t%", prefixes: ["/x y/", "/z"])
        let file = try UserFile("# remark\n\n\(line)\r\n  root \(hash)\tdefault\n")
        let user = try #require(file.users["a b"])
        #expect(file.users.count == 2 && user.namespace == "#t%")
        #expect(user.prefixes == [Array("/x y/".utf8), Array("/z".utf8)])
        #expect(file.users["root"]?.prefixes == [] && file.users["root"]?.namespace == "default")
        // Unicode line separators, and a combining accent that would merge with the preceding space.
        let odd = ["a\u{2028}b\u{85}", "\u{301}x"]
        let read = try UserFile(UserFile.line(name: odd[0], password: password, namespace: odd[1], prefixes: odd))
        #expect(read.users[odd[0]]?.namespace == odd[1] && read.users[odd[0]]?.prefixes == odd.map { Array($0.utf8) })
        for (text, why) in [
            ("root", "got 1 of these 3 fields"), ("root secret default", "not a valid password hash"),
            ("a \(hash) n\na \(hash) n", "an earlier line"),
            ("%ff \(hash) n", "not valid UTF-8"),
        ] {
            let error = #expect(throws: UserFile.ParseError.self) { try UserFile(text) }
            #expect(error?.why.contains(why) == true && error?.line == text.split(separator: "\n").count)
        }
    }

    @Test("Base64url decoding accepts only the canonical encoding")
    func base64URL() {
        var random = SeededRandom(test: "base64url")
        for _ in 0..<200 {
            let bytes = random.bytes(upTo: 20)
            let text = Base64URL.encode(bytes)
            #expect(Base64URL.decode(text.utf8) == bytes)
            for more in ["=", "A", "\n", " "] where more != "A" || bytes.count % 3 == 0 {
                #expect(Base64URL.decode((text + more).utf8) == nil)
            }
        }
        // A vector from RFC 4648 §10, then invalid characters, lengths and trailing bits.
        #expect(Base64URL.encode("foobar".utf8) == "Zm9vYmFy" && Base64URL.encode([0xfb, 0xff]) == "-_8")
        for text in ["-_9", "+/8", "A", "AB", "AAB"] { #expect(Base64URL.decode(text.utf8) == nil, "\(text)") }
    }
}
