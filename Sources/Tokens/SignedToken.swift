import JSON
import RegistryStore

/// A token in its three parts (RFC 7515 §7.1), read and not checked yet.
struct SignedToken {
    /// The `alg` of its head; nil when it has none.
    let algorithm: String?
    let keyID: String?
    let hasExtensions: Bool
    let claims: TokenObject
    /// What is signed.
    let message: [UInt8]
    /// Nil when its text is no base64url.
    let signature: [UInt8]?

    init(_ text: String) throws(TokenFault) {
        let octets = Array(text.utf8)
        guard octets.count <= TokenKeys.octetsMax else { throw .tooLong(octets.count) }
        let parts = octets.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3 else { throw .malformed("expected 3 parts, got \(parts.count)") }
        let head = try TokenObject(base64: parts[0], "header")
        claims = try TokenObject(base64: parts[1], "payload")
        algorithm = head["alg"]?.stringValue
        keyID = head["kid"]?.stringValue
        hasExtensions = head["crit"] != nil
        message = Array(octets[..<parts[1].endIndex])
        signature = Base64URL.decode(parts[2])
    }
}

/// The members of a JSON object. Unlike those of registrations, their names count letter by letter, and none may come
/// twice: two readers could take different ones.
struct TokenObject {
    private let members: [(String, JSONValue)]

    init(base64: ArraySlice<UInt8>, _ part: String) throws(TokenFault) {
        guard let octets = Base64URL.decode(base64) else { throw .malformed("the \(part) is not valid base64url") }
        guard String(validating: octets, as: UTF8.self) != nil, let value = try? JSONValue.parse(octets),
            let object = TokenObject(value)
        else { throw .malformed("the \(part) is not a JSON object") }
        self = object
    }

    /// Nil for anything but an object whose members have different names.
    init?(_ value: JSONValue) {
        guard case .object(let members) = value, Set(members.map { Array($0.0.utf8) }).count == members.count else {
            return nil
        }
        self.members = members
    }

    subscript(_ name: String) -> JSONValue? { members.first { $0.0.utf8.elementsEqual(name.utf8) }?.1 }
}
