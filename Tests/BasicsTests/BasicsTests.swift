import Basics
import Testing

struct BasicsTests {
    // MARK: Byte search

    @Test(
        "A byte array is searched for a substring",
        arguments: [
            ("", "", true), ("a", "", true), ("", "a", false), ("aab", "ab", true), ("aab", "aab", true),
            ("aab", "aaab", false), ("aab", "ba", false), ("x\"y\":1", "\"y\":", true),
        ] as [(String, String, Bool)])
    func search(bytes: String, text: String, isFound: Bool) {
        #expect(Array(bytes.utf8).contains(text: text) == isFound)
    }

    // MARK: Hashes and random numbers

    /// The vectors of RFC 9923, appendix C.
    @Test(
        "FNV-1a matches the published test vectors",
        arguments: [
            ("", 0xcbf2_9ce4_8422_2325), ("a", 0xaf63_dc4c_8601_ec8c), ("foobar", 0x8594_4171_f739_67e8),
        ] as [(String, UInt64)])
    func fnv1a(text: String, hash: UInt64) {
        #expect(FNV1a(text.utf8).value == hash)
        var parts = FNV1a()
        for byte in text.utf8 { parts.add(byte) }
        #expect(parts.value == hash)
    }

    /// The vectors of RFC 4648, section 10, and malformed variants of them.
    @Test(
        "Base64 round-trips and rejects malformed input",
        arguments: [
            ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foob", "Zm9vYg=="), ("fooba", "Zm9vYmE="),
            ("foobar", "Zm9vYmFy"), ("??>>", "Pz8+Pg=="), (nil, "Zg"), (nil, "Zg="), (nil, "Z==="), (nil, "===="),
            (nil, "Zg==Zg=="), (nil, "Z=8="), (nil, "Pz8-Pg=="), (nil, " Zg="), (nil, "Zm9v\n"),
        ] as [(String?, String)])
    func base64(plain: String?, text: String) {
        #expect(Base64Text.decode(text.utf8).map { String(decoding: $0, as: UTF8.self) } == plain)
        if let plain { #expect(Base64Text.encode(plain.utf8) == text) }
    }

    @Test("Canonical Base64 decoding rejects nonzero trailing bits")
    func spareBits() {
        #expect(Base64Text.decode("Zh==".utf8) == Array("f".utf8))
        #expect(Base64Text.decode("Zh==".utf8, requiresCanonical: true) == nil)
        #expect(Base64Text.encode([0xfb, 0xff], .url) == "-_8" && Base64Text.decode("-_8".utf8, .url) == [0xfb, 0xff])
        #expect(Base64Text.decode("-_8=".utf8, .url) == nil && Base64Text.decode("+/8".utf8, .url) == nil)
    }

    @Test("Numbers are hashed as eight little-endian bytes")
    func number() {
        for bits in stride(from: 0 as UInt64, through: 64, by: 8) {
            let number: UInt64 = 0x8877_6655_4433_2211 >> bits
            var hash = FNV1a()
            hash.add(number: number)
            let bytes = stride(from: 0 as UInt64, to: 64, by: 8).map { UInt8(truncatingIfNeeded: number >> $0) }
            #expect(hash.value == FNV1a(bytes).value)
        }
    }

    /// The first numbers of Vigna's splitmix64.c.
    @Test(
        "SplitMix64 matches the reference implementation",
        arguments: [
            (0, [0xe220_a839_7b1d_cdaf, 0x6e78_9e6a_a1b9_65f4, 0x06c4_5d18_8009_454f]),
            (1_234_567, [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]),
        ] as [(UInt64, [UInt64])])
    func splitMix64(seed: UInt64, numbers: [UInt64]) {
        var random = SplitMix64(seed: seed)
        #expect(numbers.indices.map { _ in random.next() } == numbers)
    }

    // MARK: Text encodings

    @Test("Hex encoding round-trips")
    func hex() {
        let bytes: [UInt8] = [0x00, 0x0f, 0x10, 0x9a, 0xbc, 0xff]
        #expect(HexText.lower(bytes) == "000f109abcff")
        #expect(HexText.upper(bytes) == "000F109ABCFF")
        for text in ["000f109abcff", "000F109ABCFF", "000f109AbCfF"] {
            #expect(HexText.decode(Array(text.utf8)) == bytes)
        }
        for text in ["0", "0g", "g0", " 0", "0x"] { #expect(HexText.decode(Array(text.utf8)) == nil, "\(text)") }
        let digits = (0...255 as ClosedRange<UInt8>).filter { HexText.value($0) != nil }
        #expect(String(decoding: digits, as: UTF8.self) == "0123456789ABCDEFabcdef")
        for nibble in 0..<16 as Range<UInt8> {
            #expect(
                HexText.value(HexText.lowerDigit(nibble)) == nibble
                    && HexText.value(HexText.upperDigit(nibble)) == nibble)
        }
    }

    private struct Malformed: Error, Equatable { var offset: Int }

    @Test("Percent-encoding round-trips")
    func percent() throws {
        let bytes = Array(0...255 as ClosedRange<UInt8>)
        let text = PercentText.encode(bytes, where: PercentText.isUnreserved)
        let plain = "-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~"
        #expect(String(decoding: bytes.filter(PercentText.isUnreserved), as: UTF8.self) == plain)
        #expect(text.count == plain.utf8.count + 3 * (256 - plain.utf8.count))
        let decoded = try PercentText.decode(text[...]) { (offset) throws(Malformed) in throw Malformed(offset: offset)
        }
        #expect(decoded == bytes)
    }

    @Test(
        "An invalid percent escape is copied literally and its index is reported",
        arguments: [
            ("", "", nil), ("%41%4a%4A", "AJJ", nil), ("%", "%", 0), ("a%4", "a%4", 1), ("%zz%41", "%zzA", 0),
            ("%4%41", "%4A", 0), ("%%41", "%A", 0), ("+%2b", " +", nil),
        ] as [(String, String, Int?)])
    func escapes(text: String, decoded: String, malformed: Int?) {
        // Use a slice whose start index is not zero.
        let slice = Array("%41\(text)".utf8)[3...]
        var offsets: [Int] = []
        let bytes = PercentText.decode(slice, plusIsSpace: true) { offsets.append($0 - 3) }
        #expect(String(decoding: bytes, as: UTF8.self) == decoded)
        #expect(offsets.first == malformed)
    }
}
