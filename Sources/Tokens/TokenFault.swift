/// Why a token is not taken; for the log. Clients hear only that it is not, since the reason would help who guesses.
package enum TokenFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is no token of this kind at all, and may be one of another.
    case malformed(String)
    /// More octets than any token needs.
    case tooLong(Int)
    /// Its head names another algorithm than the keys have, or none.
    case algorithm(String)
    /// It names a key that is not here.
    case unknownKey(String)
    /// It asks for something that must be understood and is not (`crit`).
    case extensions
    case signature
    /// By so many seconds.
    case expired(Double)
    case notYetValid(Double)
    case claim(String, expected: String)
    /// The claim is missing, or holds none of the accepted values.
    case unexpectedClaim(String, found: [String], accepted: [String])

    /// Whether it may be a token of another kind.
    package var isOfAnotherKind: Bool {
        if case .malformed = self { return true }
        return false
    }

    package var description: String {
        switch self {
        case .malformed(let what): "not a JWT: \(what)"
        case .tooLong(let octets): "the token is \(octets) bytes long; the limit is \(TokenKeys.octetsMax)"
        case .algorithm(let name): "no configured key uses the algorithm \(name)"
        case .unknownKey(let id): "no configured key has the ID \(id)"
        case .extensions: "critical header extensions (crit) are not supported"
        case .signature: "the signature does not match any configured key"
        case .expired(let seconds): "the token expired \(Self.text(seconds)) ago"
        case .notYetValid(let seconds): "the token is not valid for another \(Self.text(seconds))"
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

    /// What a token says, short enough for a log line and without anything that steers a terminal.
    static func quoted(_ text: String) -> String {
        let shown = text.unicodeScalars.prefix(40).map {
            $0.value < 0x20 || (0x7f...0x9f).contains($0.value) ? "?" : $0
        }
        return "\"" + String(String.UnicodeScalarView(shown)) + "\""
    }
}
