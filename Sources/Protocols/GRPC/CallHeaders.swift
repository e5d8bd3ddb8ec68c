import Basics
import NIOCore

/// Header blocks of gRPC over HTTP/2 (PROTOCOL-HTTP2.md of the gRPC project).
enum CallHeaders {
    static let contentType = "application/grpc"
    /// The length at which an encoded status message is cut, because many clients accept only 8 KiB of trailers.
    static let maxMessageBytes = 6000

    /// The response headers and trailers that successful calls share.
    private static let responseHead: HeaderFields = [("content-type", contentType)]
    private static let okTrailers: HeaderFields = [("grpc-status", "0"), ("grpc-message", "")]

    static func responseHead(contentType: String) -> HeaderFields {
        contentType == Self.contentType ? responseHead : [("content-type", contentType)]
    }

    static func trailers(_ status: GRPCStatus) -> HeaderFields {
        guard status != .ok else { return okTrailers }
        let message = String(StatusText.encode(status.message).prefix(maxMessageBytes))
        return [("grpc-status", String(status.code.rawValue)), ("grpc-message", message)]
    }

    /// Returns the content type for the response, or nil if the request's content type is not gRPC. Accepts
    /// `application/grpc`, `…+proto` and `…;x=y`; as in grpc-go, the last becomes `…+x=y`.
    static func responseContentType(to requestType: String?) -> String? {
        guard let requestType, requestType.hasPrefix(contentType) else { return nil }
        let rest = requestType.utf8.dropFirst(contentType.utf8.count)
        guard let separator = rest.first else { return contentType }
        guard separator == UInt8(ascii: "+") || separator == UInt8(ascii: ";") else { return nil }
        let subtype = String(Substring(rest.dropFirst()))
        return subtype.isEmpty ? contentType : "\(contentType)+\(subtype)"
    }
}

/// Parses and formats the `grpc-timeout` header: up to eight digits and a unit.
enum CallTimeout {
    /// The nanoseconds per unit, by the unit's letter.
    private static let units: [UInt8: Int64] = [
        UInt8(ascii: "H"): 3_600_000_000_000, UInt8(ascii: "M"): 60_000_000_000, UInt8(ascii: "S"): 1_000_000_000,
        UInt8(ascii: "m"): 1_000_000, UInt8(ascii: "u"): 1000, UInt8(ascii: "n"): 1,
    ]

    /// Returns the timeout, or nil if the text is malformed. As in grpc-go, a sign is accepted, and a negative timeout
    /// has already expired.
    static func parse(_ text: String) -> TimeAmount? {
        guard (2...9).contains(text.utf8.count), let unit = text.utf8.last.flatMap({ units[$0] }),
            let number = Int64(text.utf8.dropLast().reduce(into: "") { $0.unicodeScalars.append(UnicodeScalar($1)) })
        else { return nil }
        // Eight digits of hours are 11,000 years, which overflows 64-bit nanoseconds.
        let (product, overflow) = number.multipliedReportingOverflow(by: unit)
        return .nanoseconds(overflow ? number.signum() * Self.longest : min(product, Self.longest))
    }

    /// 100 years in nanoseconds. The cap prevents overflow when the timeout is added to the clock.
    private static let longest: Int64 = 3_155_760_000_000_000_000

    /// Formats a timeout, rounding up.
    static func text(_ time: Duration) -> String {
        let (seconds, attoseconds) = time.components
        guard seconds >= 0, attoseconds >= 0 else { return "0n" }
        // Microseconds fit in eight digits only below 100 seconds, so longer timeouts use seconds or hours.
        if seconds < 90 {
            return "\(min(99_999_999, seconds * 1_000_000 + (attoseconds + 999_999_999_999) / 1_000_000_000_000))u"
        }
        return seconds < 99_999_999 ? "\(seconds + 1)S" : "\(min(99_999_999, seconds / 3600 + 1))H"
    }
}

/// Encodes and decodes the `grpc-message` header: UTF-8 in which `%` and all bytes outside printable ASCII are
/// percent-encoded.
enum StatusText {
    static func encode(_ text: String) -> String {
        guard text.utf8.contains(where: { !isPlain($0) }) else { return text }
        return String(decoding: PercentText.encode(text.utf8, where: isPlain), as: UTF8.self)
    }

    /// Decodes a message. Invalid escapes are left as they are, as the protocol requires.
    static func decode(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "%")) else { return text }
        return String(decoding: PercentText.decode(Array(text.utf8)[...]) { _ in }, as: UTF8.self)
    }

    private static func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "%") }
}
