import APISupport
import Cryptography
import JSON
import RegistryStore

/// What a token says about its holder and its issue, by which it can be revoked.
package struct TokenOrigin: Equatable, Sendable {
    /// The `sub` claim.
    package let subject: String?
    /// The issue time in Unix milliseconds, or nil if the token is undated.
    package let issued: Int64?

    /// The claim with the issue time. It is not `iat`, which some libraries reject when their clock is behind.
    static let issueClaim: String = "regdns_issued_at"

    package init(subject: String?, issued: Int64?) {
        self.subject = subject
        self.issued = issued
    }

    /// Reads the claims. One of the wrong type counts as absent, because earlier releases accept such a token.
    init(_ claims: TokenObject) {
        if case .number(let digits)? = claims["sub"] { subject = digits } else { subject = claims["sub"]?.stringValue }
        issued = (claims[Self.issueClaim] ?? claims["iat"])?.doubleValue.map(Self.milliseconds)
    }

    /// Converts the seconds of a date claim, and limits them to the years from 1970 to 9999.
    static func milliseconds(_ seconds: Double) -> Int64 {
        Int64((min(max(seconds, 0), 253_402_300_799) * 1_000).rounded())
    }

    /// The claims of a new token, with a random `jti` that makes it unique.
    func makeClaims() -> [(String, JSONValue)] {
        var claims: [(String, JSONValue)] = [("jti", .string(Base64URL.encode([UInt8].random(count: 12))))]
        if let subject { claims.append(("sub", .string(subject))) }
        if let issued { claims.append((Self.issueClaim, .number(String(Double(issued) / 1_000)))) }
        return claims
    }
}

extension SignedToken {
    /// Identifies the token without its signature, of which several can be valid.
    var hash: String { SHA256.hex(message, digits: 64) }

    /// Returns the record that revokes this token, or nil if it names no namespace.
    func revocation(at time: Int64) -> Revocation? {
        guard let tenant = claims["namespace"]?.stringValue, !tenant.isEmpty else { return nil }
        return Revocation(
            tokenHash: hash, subject: TokenOrigin(claims).subject, in: tenant, at: time,
            expiry: claims["exp"]?.doubleValue.map(TokenOrigin.milliseconds))
    }
}
