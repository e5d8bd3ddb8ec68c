import Testing

@testable import HTTPServer

@Suite("Header bytes")
struct HeaderBytesTests {
    @Test("The scan finds exactly the control characters, at every position of a long value")
    func controlIndex() {
        for byte in UInt8.min...UInt8.max {
            for position in 0..<19 {
                var bytes = [UInt8](repeating: UInt8(ascii: "a"), count: 19)
                bytes[position] = byte
                let found = HeaderBytes.controlIndex(in: bytes.span, from: 0)
                #expect(found == (HeaderBytes.isControl(byte) ? position : 19), "byte \(byte) at \(position)")
            }
        }
    }
}
