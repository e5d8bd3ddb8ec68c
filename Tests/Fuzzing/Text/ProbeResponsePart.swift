import NIOHTTP1

@testable import HealthChecks

/// A read size and the response to an HTTP probe. The result must not depend on the reads, and the body must be within
/// its limit.
struct ProbeResponsePart: FuzzPart {
    private static let bodyLimit = 64

    var maximumLength: Int { 512 }

    var dictionary: [String] {
        ["HTTP/1.1 ", "100", "204", "\r\n", "Location:", "Content-Length:", "Transfer-Encoding: chunked"]
    }

    func seeds() throws -> [[UInt8]] {
        try SeedFiles.literals(in: "HealthChecksTests/ProbeResponseTests.swift").map { [1] + $0 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let readSize = input.byte()
        let stream = input.rest()
        let (whole, divided) = (Self.parse([stream[...]]), Self.parse(stream.reads(of: readSize)))
        try check(whole?.head == divided?.head && whole?.body == divided?.body, "reads of \(readSize) bytes differ")
        try check(whole?.body.count ?? 0 <= Self.bodyLimit, "the body exceeds its limit")
    }

    private static func parse(_ reads: [ArraySlice<UInt8>]) -> ProbeResponseReader? {
        var reader = ProbeResponseReader(isHeadRequest: false, bodyLimit: bodyLimit)
        do {
            for read in reads { try reader.read(read) }
            try reader.readEnd()
            return reader
        } catch {
            return nil
        }
    }
}
