import DNSWire
import RegdnsTestKit
import Testing

@testable import DNSServer

@Suite("Server cookies")
struct ServerCookieTests {
    private static let secret = "e5e973e5a6b2a43f48e7dc849e37bfcf"
    /// The cookie of RFC 9018 Appendix A.1, which was issued to `client` at `issuedAt`.
    private static let issued = "2464c4abcf10c957 01000000 5cf79f11 1f8130c3eee29480"
    private static let issuedAt: Int64 = 1_559_731_985
    private static let client = "198.51.100.100"

    private func check(
        _ cookie: String, from client: String = client, at time: Int64 = issuedAt, secrets: [String] = [secret]
    ) throws -> (status: ServerCookies.Cookie.Status, bytes: [UInt8]) {
        let secrets = try secrets.map { try #require(CookieSecret(hex: $0)) }
        let query = try EDNSQuery("example.com", options: [.init(code: .cookie, data: bytes(hex: cookie))]).bytes
        let result = ServerCookies(primary: secrets[0], others: Array(secrets.dropFirst())).cookie(
            for: QueryParser.parse(query.span.octets, length: query.count), in: query.span.octets,
            client: try IPAddress(parsing: client), unixSeconds: time)
        let words: [UInt64] = [result.clientCookie, result.header, result.hash]
        let shifts: [UInt64] = [56, 48, 40, 32, 24, 16, 8, 0]
        return (result.status, words.flatMap { word in shifts.map { UInt8(truncatingIfNeeded: word >> $0) } })
    }

    @Test("The examples of RFC 9018 Appendix A")
    func testVectors() throws {
        #expect(try check("2464c4abcf10c957") == (.clientOnly, bytes(hex: Self.issued)))
        #expect(
            try check(Self.issued, at: 1_559_734_385)
                == (.valid, bytes(hex: "2464c4abcf10c957 01000000 5cf7a871 d4a564a1442aca77")))
        let withReservedBits = "fc93fc62807ddb86 01abcdef 5cf78f71 a314227b6679ebf5"
        #expect(try check(withReservedBits, from: "203.0.113.203", at: 0x5cf7_8f71).status == .valid)
        #expect(
            try check(withReservedBits, from: "203.0.113.203", at: 1_559_734_700).bytes
                == bytes(hex: "fc93fc62807ddb86 01000000 5cf7a9ac f73a7810aca2381e"))
        let rotated = try check(
            "22681ab97d52c298 01000000 5cf7c579 26556bd0934c72f8", from: "2001:db8:220:1:59de:d0f4:8769:82b8",
            at: 1_559_741_961, secrets: ["445536bcd2513298075a5d379663c962", "dd3bdf9344b678b185a6f5cb60fca715"])
        #expect(try rotated == (.valid, bytes(hex: "22681ab97d52c298 01000000 5cf7c609 a6bb79d16625507a")))
    }

    @Test(
        "A cookie is valid for an hour, tolerates five minutes of clock skew, and is replaced after half an hour",
        arguments: [-301, -300, 0, 1_799, 1_800, 3_600, 3_601] as [Int64])
    func lifetime(age: Int64) throws {
        let result = try check(Self.issued, at: Self.issuedAt + age)
        #expect((result.status == .valid) == (-300...3_600).contains(age))
        #expect(try (result.bytes == bytes(hex: Self.issued)) == (-300..<1_800).contains(age))
    }

    @Test("A cookie is invalid for another address, with another secret, or if any byte changes")
    func invalid() throws {
        #expect(try check(Self.issued, from: "198.51.100.101").status == .invalid)
        #expect(try check(Self.issued, secrets: [String(repeating: "0", count: 32)]).status == .invalid)
        #expect(try check(Self.issued + "00").status == .invalid)
        for index in 0..<ServerCookies.length {
            var bytes = try bytes(hex: Self.issued)
            bytes[index] ^= 1
            #expect(try check(hex(bytes)).status == .invalid, "byte \(index)")
        }
    }

    @Test("Timestamps wrap around in 2106")
    func wrapAround() throws {
        let cookie = try check("2464c4abcf10c957", at: 1 << 32 - 10).bytes
        #expect(try check(hex(cookie), at: 1 << 32 + 10).status == .valid)
    }
}
