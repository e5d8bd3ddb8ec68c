import JSON
import RegistryStore

/// A token that has been split into its three parts (RFC 7515 §7.1) but not yet verified.
struct SignedToken {
    /// The `alg` header parameter, if present.
    let algorithm: String?
    let keyID: String?
    /// The `crit` header parameter, which lists extensions that a verifier must understand.
    let extensions: JSONValue?
    let claims: TokenObject
    /// The signing input: the encoded header and payload.
    let message: [UInt8]
    /// The signature, or nil if it is not valid base64url.
    let signature: [UInt8]?

    init(_ text: String) throws(TokenError) {
        let bytes = Array(text.utf8)
        guard bytes.count <= TokenKeys.maxTokenBytes else { throw .tooLong(bytes.count) }
        let parts = bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3 else { throw .malformed("expected 3 parts, got \(parts.count)") }
        let header = try TokenObject(base64: parts[0], "header")
        claims = try TokenObject(base64: parts[1], "payload")
        algorithm = header["alg"]?.stringValue
        keyID = header["kid"]?.stringValue
        extensions = header["crit"]
        message = Array(bytes[..<parts[1].endIndex])
        signature = Base64URL.decode(parts[2])
    }
}

/// A JSON object in a token or key.
///
/// Unlike in registrations, field names are case-sensitive. Duplicates are rejected, because two parsers could pick
/// different values.
struct TokenObject {
    private let fields: [(String, JSONValue)]

    init(base64: ArraySlice<UInt8>, _ part: String) throws(TokenError) {
        guard let bytes = Base64URL.decode(base64) else { throw .malformed("the \(part) is not valid base64url") }
        guard String(validating: bytes, as: UTF8.self) != nil, let value = try? JSONValue.parse(bytes),
            let object = TokenObject(value)
        else { throw .malformed("the \(part) is not a JSON object") }
        self = object
    }

    /// Returns nil unless `value` is an object with unique field names.
    init?(_ value: JSONValue) {
        guard case .object(let fields) = value, Set(fields.map { Array($0.0.utf8) }).count == fields.count else {
            return nil
        }
        self.fields = fields
    }

    subscript(_ name: String) -> JSONValue? { fields.first { $0.0.utf8.elementsEqual(name.utf8) }?.1 }
}
