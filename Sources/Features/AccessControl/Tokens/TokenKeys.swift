package import APISupport
import Cryptography
import JSON
import RegistryStore

/// The set of keys with which a server verifies tokens.
package struct TokenKeys: Sendable {
    /// The maximum length of a token in bytes. Proxies and clients commonly apply this limit to all request headers
    /// together.
    package static let maxTokenBytes = 8_192
    /// The maximum number of keys. It limits the work for a token without a `kid`, which is tried against every key
    /// with its algorithm.
    package static let maxKeys = 32

    package let keys: [TokenKey]

    package init(_ keys: [TokenKey]) { self.keys = keys }

    /// The claims of a valid token.
    package struct Claims: Equatable, Sendable {
        package let namespace: String
        /// The expiry time in seconds since 1970, or nil if the token never expires.
        package let expiry: Double?
        /// The `nbf` claim, in seconds since 1970.
        package let notBefore: Double?
        /// Nil if the token has full access to its namespace.
        package var scope: TokenScope?
        package let origin: TokenOrigin
        /// See `Revocation.tokenHash`.
        package let hash: String
    }

    /// Verifies a token and returns its claims.
    ///
    /// - Parameters:
    ///   - now: The current time in seconds since 1970.
    ///   - requirements: The issuer and audience that the token must name.
    package func claims(
        of token: String, at now: Double, requiring requirements: ClaimRequirements = ClaimRequirements()
    ) throws(TokenError) -> Claims {
        let token = try SignedToken(token)
        try verifySignature(of: token)
        let expiry = try Self.date("exp", token.claims)
        if let expiry, now >= expiry { throw .expired(now - expiry) }
        let start = try Self.date("nbf", token.claims)
        if let start, now < start { throw .notYetValid(start - now) }
        try requirements.check(token.claims)
        guard let namespace = token.claims["namespace"]?.stringValue, !namespace.isEmpty else {
            throw .claim("namespace", expected: "a non-empty string")
        }
        return Claims(
            namespace: namespace, expiry: expiry, notBefore: start, scope: try ScopeClaim.scope(of: token),
            origin: TokenOrigin(token.claims), hash: token.hash)
    }

    /// Throws unless one of the keys has signed the token.
    private func verifySignature(of token: SignedToken) throws(TokenError) {
        let known: [JSONValue] = [ScopeClaim.name, ScopeClaim.sitePeerName].map(ScopeClaim.extensions)
        guard token.extensions.map({ known.contains($0) }) ?? true else { throw .extensions }
        var candidates = keys
        if let id = token.keyID {
            // Keys from a secret or a PEM file have no ID, but their issuers may still set `kid`.
            let named = keys.filter { $0.id.map { $0.utf8.elementsEqual(id.utf8) } ?? false }
            candidates = named.isEmpty ? keys.filter { $0.id == nil } : named
            if candidates.isEmpty { throw .unknownKey(TokenError.quoted(id)) }
        }
        candidates.removeAll { $0.algorithm != token.algorithm }
        if candidates.isEmpty { throw .algorithm(token.algorithm.map(TokenError.quoted) ?? "(alg is missing)") }
        guard let signature = token.signature,
            candidates.contains(where: { $0.isSignature(signature, of: token.message) })
        else { throw .signature }
    }

    /// Returns a date claim in possibly fractional seconds since 1970 (RFC 7519 §2), or nil if it is absent.
    private static func date(_ name: String, _ claims: TokenObject) throws(TokenError) -> Double? {
        guard let value = claims[name] else { return nil }
        guard case .number(let text) = value, let seconds = Double(text) else {
            throw .claim(name, expected: "a number of seconds")
        }
        return seconds
    }
}

// MARK: Key files

extension TokenKeys {
    /// Parses a file of PEM public keys or JSON web keys (RFC 7517). JSON web keys with an unsupported type or use are
    /// skipped.
    package init(file text: [UInt8]) throws(TokenKeyError) {
        // A JSON file starts with `{`, after optional whitespace.
        let first = text.first { ![0x20, 0x09, 0x0a, 0x0d].contains($0) }
        let keys = first == UInt8(ascii: "{") ? try Self.webKeys(text) : try Self.pemKeys(text)
        guard keys.count <= Self.maxKeys else {
            throw TokenKeyError(why: "contains \(keys.count) keys", expected: "at most \(Self.maxKeys) keys")
        }
        self.init(keys)
    }

    private static let expected = "a PEM file with BEGIN PUBLIC KEY, or a JWKS file with RSA, EC or Ed25519 keys"

    private static func pemKeys(_ text: [UInt8]) throws(TokenKeyError) -> [TokenKey] {
        let beginMarker = Array("-----BEGIN PUBLIC KEY-----".utf8)
        var keys: [TokenKey] = []
        var rest = text[...]
        while let range = rest.firstRange(of: beginMarker) {
            let next = rest[range.upperBound...].firstRange(of: beginMarker)?.lowerBound ?? rest.endIndex
            guard let key = try? PublicKey(pem: Array(rest[range.lowerBound..<next])) else {
                throw TokenKeyError(why: "key \(keys.count + 1) is not a valid public key", expected: expected)
            }
            keys.append(try TokenKey(key))
            rest = rest[next...]
        }
        if keys.isEmpty { throw TokenKeyError(why: "contains no public key", expected: expected) }
        return keys
    }

    private static func webKeys(_ text: [UInt8]) throws(TokenKeyError) -> [TokenKey] {
        guard let document = (try? JSONValue.parse(text)).flatMap(TokenObject.init) else {
            throw TokenKeyError(why: "is not a valid JSON object", expected: expected)
        }
        let list = document["keys"]?.arrayValue?.map(TokenObject.init) ?? [document]
        var keys: [TokenKey] = []
        for (number, object) in list.enumerated() {
            guard let object else {
                throw TokenKeyError(why: "key \(number + 1) is not a JSON object", expected: expected)
            }
            if let key = try WebKey(object, number: number + 1).key { keys.append(key) }
        }
        if keys.isEmpty { throw TokenKeyError(why: "contains no key that can verify tokens", expected: expected) }
        return keys
    }
}
