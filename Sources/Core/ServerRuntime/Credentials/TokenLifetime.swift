import Basics
import JSON
package import Settings

/// The period in which a JWT is valid. The token expires soon once the last tenth of it has begun.
package struct TokenLifetime: Equatable, Sendable {
    /// The default lifetime of `regdns token`, and a margin for issuers that backdate their tokens.
    private static let longestShortLifetime: Int64 = 25 * 3_600

    /// The start of the last tenth, in Unix seconds.
    package let noticeStart: Int64
    /// In Unix seconds.
    package let expiry: Int64
    /// Whether it lasts a day or less, so that its client must have a way to replace it.
    package let isShort: Bool

    /// Both times are in Unix seconds, and are limited to the years from 1970 to 9999.
    package init(start: Double, expiry: Double) {
        func seconds(_ time: Double) -> Int64 { time > 0 ? Int64(min(time, 253_402_300_799)) : 0 }
        self.expiry = seconds(expiry)
        let length: Int64 = max(0, self.expiry - seconds(start))
        noticeStart = self.expiry - (length + 9) / 10
        isShort = length <= Self.longestShortLifetime
    }

    /// Reads the claims of a token that this process sends, without verifying it. Returns nil unless it is a JWT that
    /// expires.
    ///
    /// - Parameter firstSeen: The Unix time in seconds that counts as the start if the token is undated.
    package init?(token: String, firstSeen: Int64) {
        guard let claims = Self.claims(of: token), let expiry = claims.double("exp") else { return nil }
        let start: Double? = claims.double("regdns_issued_at") ?? claims.double("iat") ?? claims.double("nbf")
        self.init(start: start ?? Double(firstSeen), expiry: expiry)
    }

    /// Returns whether `new` can take the place of `old`: it is for the same namespace, and expires later.
    package static func isRenewal(_ new: String, of old: String) -> Bool {
        guard let new = claims(of: new), let old = claims(of: old), let expiry = old.double("exp") else { return false }
        return new.text("namespace") == old.text("namespace") && new.double("exp") ?? .infinity > expiry
    }

    private static func claims(of token: String) -> JSONValue? {
        // The claims are the last part but one, also after Amalgam8's prefix `jwt.`.
        let parts = token.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count >= 3, let bytes = Base64Text.decode(parts[parts.count - 2], .url) else { return nil }
        return try? JSONValue.parse(bytes)
    }

    package func credential(_ kind: ExpiringCredential.Kind, _ name: ExpiringCredential.Name) -> ExpiringCredential {
        var credential = ExpiringCredential(kind, name, expiry: expiry, notice: expiry - noticeStart)
        // A link's token that lasts a day is more likely a forgotten `--expires` than one that is replaced routinely.
        credential.isShortLived = kind == .siteToken ? expiry - noticeStart <= 3_600 / 10 : isShort
        return credential
    }
}
