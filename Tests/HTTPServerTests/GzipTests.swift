import Basics
import CZlib
import RegdnsTestKit
import Testing

@testable import HTTPServer

struct GzipTests {
    @Test(arguments: [
        "", "a", "abc", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", #"{"instances":[]}"#, "éàü日本 ÿ",
        String(repeating: #"{"id":"0123456789abcdef","endpoint":{"type":"tcp","value":"10.0.0.1:80"}},"#, count: 2000),
    ])
    func textComesBack(text: String) throws {
        let input = Array(text.utf8)
        let packed = Gzip.compress(input)
        #expect(Self.gunzip(packed, size: input.count) == input)
        if input.count > 1000 { #expect(packed.count < input.count / 10) }
    }

    @Test func randomBytesComeBack() throws {
        var generator = SeededRandom.fromEnvironment()
        for _ in 0..<200 {
            // A small alphabet gives long matches and a large one gives none. Some inputs exceed the window.
            let alphabet = UInt8.random(in: 1...255, using: &generator)
            let count =
                Int.random(in: 0...2000, using: &generator) * (Int.random(in: 0...20, using: &generator) == 0 ? 40 : 1)
            let input = (0..<count).map { _ in UInt8.random(in: 0...alphabet, using: &generator) }
            #expect(Self.gunzip(Gzip.compress(input), size: input.count) == input, "seed \(generator.seed)")
        }
    }

    @Test func piecesJoinToOneMember() {
        var generator = SeededRandom.fromEnvironment()
        for count in 0..<20 {
            let texts: [[UInt8]] = (0..<count % 5).map { _ in generator.bytes(upTo: generator.oneIn(3) ? 1 : 70_000) }
            var checksum = Gzip.Checksum()
            for text in texts { checksum.append(Gzip.Checksum(of: text)) }
            let joined: [UInt8] = Gzip.header + texts.flatMap(Gzip.piece) + checksum.trailer
            #expect(Self.gunzip(joined, size: checksum.count) == texts.flatMap { $0 }, "seed \(generator.seed)")
        }
    }

    @Test func checksumOfRFC() {
        #expect(CRC32.of(Array("123456789".utf8)[...]) == 0xcbf4_3926)
    }

    /// Decompresses one gzip member of a known size. zlib verifies the checksum and the length in the trailer.
    private static func gunzip(_ compressed: [UInt8], size: Int) -> [UInt8]? {
        var input = compressed
        var output = [UInt8](repeating: 0, count: size + 1)
        var stream = unsafe z_stream()
        let count: Int? = unsafe withUnsafeMutablePointer(to: &stream) { stream in
            guard unsafe inflateInit2_(stream, MAX_WBITS + 16, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size)) == Z_OK
            else { return nil }
            defer { unsafe inflateEnd(stream) }
            let status = unsafe input.withUnsafeMutableBufferPointer { input in
                unsafe output.withUnsafeMutableBufferPointer { output in
                    unsafe stream.pointee.next_in = input.baseAddress
                    unsafe stream.pointee.avail_in = uInt(input.count)
                    unsafe stream.pointee.next_out = output.baseAddress
                    unsafe stream.pointee.avail_out = uInt(output.count)
                    return unsafe inflate(stream, Z_FINISH)
                }
            }
            guard status == Z_STREAM_END, unsafe stream.pointee.avail_in == 0 else { return nil }
            return unsafe Int(stream.pointee.total_out)
        }
        return count.map { Array(output.prefix($0)) }
    }
}
