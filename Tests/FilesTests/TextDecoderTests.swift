import Files
import Testing

@Suite("Text decoding")
struct TextDecoderTests {
    static let clean = "name: café 😀\n\nport: 80\n"

    static func utf16(_ text: String, isBigEndian: Bool = false) -> [UInt8] {
        text.utf16.flatMap { unit -> [UInt8] in
            let (high, low) = (UInt8(unit >> 8), UInt8(unit & 0xff))
            return isBigEndian ? [high, low] : [low, high]
        }
    }

    static let variants: [[UInt8]] = [
        Array(clean.utf8), Array(("\u{feff}" + clean).utf8), Array("name: café 😀\r\n\r\nport: 80\r\n".utf8),
        Array("name: café 😀\r\rport: 80\r".utf8), Array("\u{feff}name: café 😀\n\r\n\u{feff}port: 80\n".utf8),
        utf16(clean), utf16(clean, isBigEndian: true), utf16("\u{feff}name: café 😀\r\n\r\nport: 80\r\n"),
        utf16("\u{feff}" + clean, isBigEndian: true),
    ]

    @Test("Every encoding and line ending gives the same text, in chunks of any size", arguments: variants)
    func sameText(bytes: [UInt8]) throws {
        #expect(try TextDecoder.decode(bytes) == Array(Self.clean.utf8))
        for size in 1...5 {
            var decoder = TextDecoder()
            var text: [UInt8] = []
            for start in stride(from: 0, to: bytes.count, by: size) {
                text += try decoder.decode(chunk: Array(bytes[start...].prefix(size)), isLast: false)
            }
            text += try decoder.decode(chunk: [], isLast: true)
            #expect(text == Array(Self.clean.utf8))
        }
    }

    static let invalid: [([UInt8], String)] = [
        ([0x61, 0x0d, 0x0a, 0x62, 0xe9, 0x0a, 0x0a], "is not valid UTF-8 (byte 0xE9 at line 2, column 2)"),
        ([0x61, 0xc3], "is not valid UTF-8 (byte 0xC3 at line 1, column 2)"),
        ([0x61, 0x62, 0, 0x63], "is not a text file (NUL byte at line 1, column 3)"),
        ([0xff, 0xfe, 0x61, 0, 0x62], "is not valid UTF-16 (line 1, column 2)"),
        ([0xff, 0xfe, 0, 0xd8, 0x61, 0], "is not valid UTF-16 (line 1, column 1)"),
        ([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0], "is encoded as UTF-32 instead of UTF-8 or UTF-16"),
        ([0, 0, 0, 0x61], "is encoded as UTF-32 instead of UTF-8 or UTF-16"),
    ]

    @Test("Errors name the cause and the position", arguments: invalid)
    func errors(bytes: [UInt8], why: String) {
        #expect(throws: TextFile.ReadError(why: why)) { try TextDecoder.decode(bytes) }
    }

    @Test("Byte-oriented formats keep invalid bytes")
    func keep() throws {
        let text = try TextDecoder.decode([0xef, 0xbb, 0xbf, 0xe9, 0x0d, 0x0a, 0, 0xc3], invalidBytes: .keep)
        #expect(text == [0xe9, 0x0a, 0, 0xc3])
    }

    static let secrets: [[UInt8]] = [
        Array("two words".utf8), Array("\u{feff}two words\r\n".utf8), Array("\n two words \t\n".utf8),
        Array("two words\u{a0}\n".utf8), utf16("\u{feff}two words\r\n"), utf16("two words", isBigEndian: true),
    ]

    @Test("A text secret loses what an editor does not show", arguments: secrets)
    func textSecret(bytes: [UInt8]) throws {
        #expect(try TextDecoder.secret(bytes) == Array("two words".utf8))
    }

    static let keys: [[UInt8]] = [
        [0x20, 0x9c, 0x0d, 0x0a, 0x41, 0x20], [0xff, 0xfe, 0x12, 0x34, 0x56, 0x78, 0x20, 0x09],
        [0xef, 0xbb, 0xbf, 0x80, 0x20], [0x20, 0x01, 0x02, 0x20],
    ]

    @Test("A binary key loses only the line ending after it", arguments: keys)
    func binarySecret(key: [UInt8]) throws {
        #expect(try TextDecoder.secret(key + [0x0d, 0x0a]) == key)
    }

    @Test("Only regular files within the limit are read")
    func files() throws {
        let failures = [
            "/": "is a directory", "/dev/null": "is a device, not a regular file", "/no/such/file": "does not exist",
            "/proc/self/status": "is too large (the limit is 8 bytes)",
        ]
        for (path, why) in failures {
            #expect(throws: TextFile.ReadError(why: why)) { try TextFile.read(path, maxBytes: 8) }
        }
        #expect(try TextFile.text(#filePath, maxBytes: 65_536).contains("import Testing\n"))
    }
}
