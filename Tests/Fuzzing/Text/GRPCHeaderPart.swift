import NIOCore

@testable import GRPC

/// The value of a timeout, content type or status message header. Timeouts and messages must round-trip.
struct GRPCHeaderPart: FuzzPart {
    var maximumLength: Int { 64 }

    var dictionary: [String] {
        ["application/grpc", "application/grpc+proto", "application/grpc;", "9999999", "%C3%A9"]
    }

    func seeds() throws -> [[UInt8]] { try SeedFiles.literals(in: "GRPCTests/PartsTests.swift") }

    func run(_ bytes: [UInt8]) throws {
        let text = bytes.utf8Text
        if let timeout = CallTimeout.parse(text) {
            try check(timeout <= .zero || !text.hasPrefix("-"), "a negative timeout has not expired")
            let forwarded = CallTimeout.text(.nanoseconds(timeout.nanoseconds))
            try check(CallTimeout.parse(forwarded).map { $0 >= timeout } == true, "\(text) becomes \(forwarded)")
        }
        if let type = CallHeaders.responseContentType(to: text) {
            try checkEqual(CallHeaders.responseContentType(to: type), type, "the content type of the response")
        }
        _ = StatusText.decode(text)
        let status = GRPCStatus(.notFound, text)
        try checkEqual(ClientStatus.of(trailers: CallHeaders.trailers(status)), status, "status round trip")
    }
}
