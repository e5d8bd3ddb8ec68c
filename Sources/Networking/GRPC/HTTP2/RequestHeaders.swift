import NIOHPACK

/// The request headers that HTTP/2 and gRPC interpret. Consecutive requests with identical headers share one instance.
final class RequestHeaders {
    private(set) var method = ""
    private(set) var scheme = ""
    private(set) var authority: String?
    private(set) var path = ""
    private(set) var contentType: String?
    private(set) var encoding: String?
    private(set) var timeout: String?
    private(set) var bodyLength: Int?
    /// The header list size as defined by RFC 9113 §6.5.2.
    private(set) var bytes = 0
    /// The cached route lookup for `path`.
    var handler: GRPCMethod?

    /// Returns nil if the request is malformed (RFC 9113 §8.1.1): it has an invalid name or value, a
    /// connection-specific header, or a missing, unknown, duplicate or misplaced pseudo-header.
    init?(_ fields: HPACKHeaders) {
        var pseudo = 0, isAtStart = true
        for (name, value, _) in fields {
            bytes += name.utf8.count + value.utf8.count + 32
            guard Self.isName(name.utf8Span.span) else { return nil }
            if name.utf8.first == UInt8(ascii: ":") {
                guard isAtStart, Self.isWord(value.utf8Span.span) else { return nil }
                let sign: Int
                switch name {
                case ":method": (method, sign) = (value, 1)
                case ":scheme": (scheme, sign) = (value, 2)
                case ":path": (path, sign) = (value, 4)
                case ":authority": (authority, sign) = (value, 8)
                default: return nil
                }
                guard pseudo & sign == 0 else { return nil }
                pseudo |= sign
            } else {
                isAtStart = false
                guard Self.isText(value.utf8Span.span), take(name, value) else { return nil }
            }
        }
        guard method == "CONNECT" ? pseudo == 9 : pseudo & 7 == 7 && !path.isEmpty else { return nil }
    }

    private func take(_ name: String, _ value: String) -> Bool {
        // Switching on the length rules out most names without a string comparison.
        switch name.utf8.count {
        case 2: return name != "te" || value == "trailers"
        case 7: return name != "upgrade"
        case 10: return name != "connection" && name != "keep-alive"
        case 12:
            if name == "content-type" { contentType = contentType ?? value }
            if name == "grpc-timeout" { timeout = value }
        case 13: if name == "grpc-encoding" { encoding = value }
        case 14 where name == "content-length":
            guard value.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let length = Int(value),
                bodyLength == nil || bodyLength == length
            else { return false }
            bodyLength = length
        case 16: return name != "proxy-connection"
        case 17: return name != "transfer-encoding"
        default: break
        }
        return true
    }

    /// Whether the bytes are a lowercase token, optionally preceded by a colon.
    private static func isName(_ octets: Span<UInt8>) -> Bool {
        let start = octets.count > 0 && octets[0] == UInt8(ascii: ":") ? 1 : 0
        guard octets.count > start else { return false }
        for place in start..<octets.count {
            switch octets[place] {
            case 0x61...0x7a, 0x2d, 0x30...0x39, 0x21, 0x23...0x27, 0x2a, 0x2b, 0x2e, 0x5e...0x60, 0x7c, 0x7e: break
            default: return false
            }
        }
        return true
    }

    private static func isWord(_ octets: Span<UInt8>) -> Bool {
        for place in 0..<octets.count where octets[place] <= 0x20 || octets[place] == 0x7f { return false }
        return true
    }

    private static func isText(_ octets: Span<UInt8>) -> Bool {
        for place in 0..<octets.count where octets[place] == 0 || octets[place] == 10 || octets[place] == 13 {
            return false
        }
        return true
    }
}
