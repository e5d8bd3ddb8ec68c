import Basics

/// The credentials that a request presents.
package enum Credentials: Hashable, Sendable {
    case none
    case malformed
    case token(String)
    case password(user: String, password: String)

    /// `Authorization: Bearer TOKEN` (RFC 6750 section 2.1). The scheme is case-insensitive.
    package static func bearer(in headers: HTTPFields) -> Credentials {
        authorization(in: headers, scheme: "bearer") { $0.isEmpty ? .malformed : .token($0) }
    }

    /// The `Authorization` header in any supported form: Basic, Bearer, or the bare token that etcd's gateway accepts.
    package static func authorization(in headers: HTTPFields) -> Credentials {
        for credentials in [basic(in: headers), bearer(in: headers)] where credentials != .malformed {
            return credentials
        }
        return headers[.authorization].map { .token($0) } ?? .none
    }

    /// `Authorization: Basic …` (RFC 7617). The user name ends at the first colon.
    package static func basic(in headers: HTTPFields) -> Credentials {
        authorization(in: headers, scheme: "basic") { text in
            // Split bytes rather than characters: a colon followed by a combining mark is a single `Character`.
            guard let bytes = Base64Text.decode(text.utf8), let colon = bytes.firstIndex(of: UInt8(ascii: ":")),
                let user = String(validating: bytes[..<colon], as: UTF8.self),
                let password = String(validating: bytes[(colon + 1)...], as: UTF8.self)
            else { return .malformed }
            return .password(user: user, password: password)
        }
    }

    /// Passes the text after the scheme of the `Authorization` header to `parse`. Another scheme is `malformed`.
    ///
    /// This runs for every authenticated request, so it works on bytes and creates only one string.
    private static func authorization(
        in headers: HTTPFields, scheme: String, parse: (String) -> Credentials
    ) -> Credentials {
        headers.withValue(of: .authorization) { bytes in
            var (start, end) = (0, bytes.count)
            while start < end, HeaderBytes.isBlank(bytes[start]) { start += 1 }
            while start < end, HeaderBytes.isBlank(bytes[end - 1]) { end -= 1 }
            guard start < end else { return Credentials.none }
            var schemeEnd = start
            while schemeEnd < end, bytes[schemeEnd] != UInt8(ascii: " ") { schemeEnd += 1 }
            guard HeaderBytes.isSame(bytes.extracting(start..<schemeEnd), scheme.utf8Span.span) else {
                return .malformed
            }
            var textStart = schemeEnd
            while textStart < end, bytes[textStart] == UInt8(ascii: " ") { textStart += 1 }
            return parse(HeaderBytes.text(bytes.extracting(textStart..<end)))
        } ?? .none
    }
}
