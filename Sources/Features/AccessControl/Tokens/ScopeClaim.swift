import APISupport
import JSON

/// The claim that limits a token's rights.
///
/// Earlier versions ignore unknown claims and would grant full access. A scoped token therefore also lists the claim's
/// name in the `crit` header (RFC 7515 §4.1.11), which they reject.
enum ScopeClaim {
    static let name: String = "regdns_scope"
    /// The `crit` name of another site's token, which needs no claim.
    static let sitePeerName: String = "regdns_site_peer"

    /// Returns the value of the `crit` header.
    static func extensions(_ name: String) -> JSONValue { .array([.string(name)]) }

    private static let invalid: TokenError = .claim(
        name, expected: "an object with only services (names or prefix*), key_prefixes (strings) and read_only")

    static func value(of scope: TokenScope) -> JSONValue {
        .object([
            ("services", .array(scope.services.map(JSONValue.string))),
            ("key_prefixes", .array(scope.keyPrefixes.map(JSONValue.string))), ("read_only", .bool(scope.isReadOnly)),
        ])
    }

    /// Returns nil for a token without a scope. An unknown field is an error, because it may be a further restriction.
    static func scope(of token: SignedToken) throws(TokenError) -> TokenScope? {
        if token.extensions == extensions(sitePeerName) { return .sitePeer }
        let claim: JSONValue? = token.claims[name]
        guard claim != nil || token.extensions != nil else { return nil }
        guard let claim, case .object(let fields) = claim, let object = TokenObject(claim),
            fields.allSatisfy({ ["services", "key_prefixes", "read_only"].contains($0.0) }),
            let services = strings(object["services"]), services.allSatisfy(TokenScope.isValid(pattern:)),
            let prefixes = strings(object["key_prefixes"]), !prefixes.contains(""),
            let isReadOnly = (object["read_only"] ?? .bool(false)).boolValue
        else { throw invalid }
        return TokenScope(services: services, keyPrefixes: prefixes, isReadOnly: isReadOnly)
    }

    private static func strings(_ value: JSONValue?) -> [String]? {
        guard let items = (value ?? .array([])).arrayValue else { return nil }
        let texts: [String] = items.compactMap(\.stringValue)
        return texts.count == items.count ? texts : nil
    }
}
