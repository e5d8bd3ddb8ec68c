import AccessControl
import Cryptography
import JSON

/// A choice of requirements, a header and claims, which get a valid signature. The token must be accepted exactly if
/// RFC 7519 and the requirements allow it.
struct SignedClaimsPart: FuzzPart {
    private static let now = 1_800_000_000.0

    var maximumLength: Int { 512 }

    var dictionary: [String] {
        ["alg", "kid", "crit", "exp", "nbf", "iss", "aud", "namespace"].map { "\"\($0)\":" }
            + [#""HS256""#, #""none""#, "1800000000", "e999", #"\u0061"#]
    }

    func seeds() throws -> [[UInt8]] {
        let decoded = try TokenVectors.all.get().tokens.filter { $0.keys == "secret" && $0.token.utf8.count < 512 }.map
        {
            $0.token.split(separator: ".").prefix(2).map { Base64URL.decode($0.utf8) ?? [] }.joined(separator: [0])
        }
        let claims = [#""iss":"i","aud":["x","b"]"#, #""iss":"i","aud":"x""#, #""iss":1"#, #""iss":"i","nbf":1e99"#]
        return decoded.map { [0] + $0 }
            + claims.map { [1] + (#"{"alg":"HS256","kid":"k"}"# + "\0" + #"{"namespace":"n",\#($0)}"#).utf8 }
    }

    func run(_ bytes: [UInt8]) throws {
        var input = FuzzInput(bytes)
        let isStrict = input.byte() % 2 == 1
        let (header, claims) = input.rest().halves
        let secret = SecretBytes("a secret of more than thirty-two bytes".utf8)
        let keys = TokenKeys([TokenKey(secret: secret, id: "k")])
        let requirements = isStrict ? ClaimRequirements(issuer: "i", audiences: ["a", "b"]) : ClaimRequirements()
        let message = Base64URL.encode(header) + "." + Base64URL.encode(claims)
        let signature = HashFunction.sha256.authenticationCode(of: Array(message.utf8), key: secret).bytes
        var namespace: String?
        do throws(TokenError) {
            let token = message + "." + Base64URL.encode(signature)
            namespace = try keys.claims(of: token, at: Self.now, requiring: requirements).namespace
        } catch {
            try check(!error.description.utf8.contains { $0 < 0x20 }, "the logged reason has control characters")
        }
        try checkEqual(namespace.map(JSONValue.string), Self.namespace(header, claims, isStrict: isStrict), "namespace")
        guard let namespace, let signer = keys.keys.first.flatMap(TokenSigner.init) else { return }
        let issued = try signer.token(namespace: namespace, expiry: nil, meeting: requirements)
        try checkEqual(try keys.claims(of: issued, at: 0, requiring: requirements).namespace, namespace, "issued token")
    }

    /// Returns the namespace of a valid token.
    private static func namespace(_ header: [UInt8], _ claims: [UInt8], isStrict: Bool) -> JSONValue? {
        guard let header = fields(header), let claims = fields(claims), header("alg") == "HS256", header("crit") == nil,
            header("kid")?.stringValue == nil || header("kid") == "k",
            isAbsent(claims("exp"), or: { now < $0 }), isAbsent(claims("nbf"), or: { $0 <= now }),
            claims("namespace")?.stringValue?.isEmpty == false
        else { return nil }
        let audiences = claims("aud").map { $0.arrayValue ?? [$0] } ?? []
        let isAddressed =
            audiences.allSatisfy { $0.stringValue != nil } && audiences.contains { $0 == "a" || $0 == "b" }
        return !isStrict || claims("iss") == "i" && isAddressed ? claims("namespace") : nil
    }

    private static func isAbsent(_ date: JSONValue?, or isValid: (Double) -> Bool) -> Bool {
        guard case .number(let text) = date else { return date == nil }
        return Double(text).map(isValid) ?? false
    }

    /// Returns a lookup function, or nil unless the bytes are an object in UTF-8 with unique field names.
    private static func fields(_ bytes: [UInt8]) -> ((String) -> JSONValue?)? {
        guard UTF8Text.firstInvalidOffset(in: bytes) == nil, case .object(let fields) = try? JSONValue.parse(bytes)
        else { return nil }
        let byName = Dictionary(fields.map { (Array($0.0.utf8), $0.1) }) { first, _ in first }
        guard byName.count == fields.count else { return nil }
        return { byName[Array($0.utf8)] }
    }
}
