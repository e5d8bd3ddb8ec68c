import Basics

/// The credentials that a request presents.
package enum Credentials: Hashable, Sendable {
    case none
    case malformed
    case token(String)
    case password(user: String, password: String)

    /// `Authorization: Bearer TOKEN` (RFC 6750 section 2.1). The scheme is case-insensitive.
    package static func bearer(in headers: HTTPFields) -> Credentials {
        guard let (scheme, text) = parts(of: headers) else { return .none }
        return !text.isEmpty && HeaderBytes.isSame(scheme.utf8Span.span, bearerScheme.utf8Span.span)
            ? .token(text) : .malformed
    }

    private static let bearerScheme = "bearer"

    /// The `Authorization` header in any supported form: Basic, Bearer, or the bare token that etcd's gateway accepts.
    package static func authorization(in headers: HTTPFields) -> Credentials {
        for credentials in [basic(in: headers), bearer(in: headers)] where credentials != .malformed {
            return credentials
        }
        return headers[.authorization].map { .token($0) } ?? .none
    }

    /// `Authorization: Basic …` (RFC 7617). The user name ends at the first colon.
    package static func basic(in headers: HTTPFields) -> Credentials {
        guard let (scheme, text) = parts(of: headers) else { return .none }
        guard scheme.lowercased() == "basic", let bytes = Base64Text.decode(text.utf8),
            let pair = String(validating: bytes, as: UTF8.self), let colon = pair.firstIndex(of: ":")
        else { return .malformed }
        return .password(user: String(pair[..<colon]), password: String(pair[pair.index(after: colon)...]))
    }

    /// Splits the `Authorization` header at its first space. This runs for every authenticated request, so it works on
    /// bytes instead of characters.
    private static func parts(of headers: HTTPFields) -> (scheme: String, text: String)? {
        guard let field = headers[.authorization] else { return nil }
        let bytes = field.utf8Span.span
        var (start, end) = (0, bytes.count)
        while start < end, HeaderBytes.isBlank(bytes[start]) { start += 1 }
        while start < end, HeaderBytes.isBlank(bytes[end - 1]) { end -= 1 }
        guard start < end else { return nil }
        var schemeEnd = start
        while schemeEnd < end, bytes[schemeEnd] != UInt8(ascii: " ") { schemeEnd += 1 }
        var textStart = schemeEnd
        while textStart < end, bytes[textStart] == UInt8(ascii: " ") { textStart += 1 }
        return (
            HeaderBytes.text(bytes.extracting(start..<schemeEnd)), HeaderBytes.text(bytes.extracting(textStart..<end))
        )
    }
}
