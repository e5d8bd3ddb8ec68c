import JSON

/// The `iss` and `aud` claims that a token must carry. Values are compared byte for byte (RFC 7519 §2).
package struct ClaimRequirements: Sendable {
    let issuer: String?
    let audiences: [String]

    /// - Parameters:
    ///   - issuer: the required `iss`; nil accepts any issuer, or none.
    ///   - audiences: `aud` must name at least one of these; empty accepts any audience, or none.
    package init(issuer: String? = nil, audiences: [String] = []) {
        self.issuer = issuer
        self.audiences = audiences
    }

    /// Claims that meet the requirements.
    var claims: [(String, JSONValue)] {
        var claims: [(String, JSONValue)] = []
        if let issuer { claims.append(("iss", .string(issuer))) }
        if let first = audiences.first {
            claims.append(("aud", audiences.count == 1 ? .string(first) : .array(audiences.map(JSONValue.string))))
        }
        return claims
    }

    func check(_ claims: TokenObject) throws(TokenError) {
        if let issuer { try Self.require("iss", claims["iss"].map { [$0] } ?? [], toInclude: [issuer]) }
        if !audiences.isEmpty {
            // A single audience may be a string instead of an array (RFC 7519 §4.1.3).
            let values = claims["aud"].map { $0.arrayValue ?? [$0] } ?? []
            try Self.require("aud", values, toInclude: audiences)
        }
    }

    private static func require(_ claim: String, _ values: [JSONValue], toInclude accepted: [String]) throws(TokenError)
    {
        let found = values.compactMap(\.stringValue)
        guard found.count == values.count else { throw .claim(claim, expected: "a string") }
        if found.contains(where: { value in accepted.contains { $0.utf8.elementsEqual(value.utf8) } }) { return }
        throw .unexpectedClaim(claim, found: found, accepted: accepted)
    }
}
