/// The reason why a token was rejected. It is logged but not returned to clients, because it would help an attacker.
package enum TokenError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The token is not a JWT. It may be a token of another kind.
    case malformed(String)
    /// The token exceeds the size limit. The value is its length in bytes.
    case tooLong(Int)
    /// The `alg` header is missing or matches no configured key.
    case algorithm(String)
    /// The `kid` header matches no configured key.
    case unknownKey(String)
    /// The token's `crit` header lists an unknown extension.
    case extensions
    case signature
    /// The token expired this many seconds ago.
    case expired(Double)
    /// The token becomes valid in this many seconds (`nbf`).
    case notYetValid(Double)
    /// An operator has revoked the token, or the tokens of its subject.
    case revoked(subject: String?)
    /// The named claim is missing or has the wrong type.
    case claim(String, expected: String)
    /// The claim is missing, or holds none of the accepted values.
    case unexpectedClaim(String, found: [String], accepted: [String])

    /// Whether the token is not a JWT, so that another authentication method may accept it.
    package var mayBeAnotherKind: Bool {
        if case .malformed = self { return true }
        return false
    }

    /// Whether one of the keys has signed the token, although it is rejected.
    var hasValidSignature: Bool {
        switch self {
        case .malformed, .tooLong, .algorithm, .unknownKey, .extensions, .signature: false
        case .expired, .notYetValid, .revoked, .claim, .unexpectedClaim: true
        }
    }

    package var description: String {
        switch self {
        case .malformed(let what): "not a JWT: \(what)"
        case .tooLong(let bytes): "the token is \(bytes) bytes long; the limit is \(TokenKeys.maxTokenBytes)"
        case .algorithm(let name): "no configured key uses the algorithm \(name)"
        case .unknownKey(let id): "no configured key has the ID \(id)"
        case .extensions: "the critical header extension (crit) is not \(ScopeClaim.name) or \(ScopeClaim.sitePeerName)"
        case .signature: "the signature does not match any configured key"
        case .expired(let seconds): "the token expired \(Self.text(seconds)) ago"
        case .notYetValid(let seconds): "the token is not valid for another \(Self.text(seconds))"
        case .revoked(let subject): "the token \(subject.map { "of \(Self.quoted($0)) " } ?? "")was revoked"
        case .claim(let name, let expected): "the \(name) claim must be \(expected)"
        case .unexpectedClaim(let name, let found, let accepted):
            "the \(name) claim is \(Self.summary(found)); expected "
                + accepted.map { "\"\($0)\"" }.joined(separator: " or ")
        }
    }

    private static func summary(_ values: [String]) -> String {
        values.isEmpty ? "missing" : values.prefix(3).map(quoted).joined(separator: ", ")
    }

    private static func text(_ seconds: Double) -> String {
        seconds < 1e9 ? "\(Int64(seconds.rounded(.up))) s" : "more than 30 years"
    }

    /// Quotes text from a token for logging, truncating it and replacing control characters.
    static func quoted(_ text: String) -> String {
        let shown = text.unicodeScalars.prefix(40).map {
            $0.value < 0x20 || (0x7f...0x9f).contains($0.value) ? "?" : $0
        }
        return "\"" + String(String.UnicodeScalarView(shown)) + "\""
    }
}
