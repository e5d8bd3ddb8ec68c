import Basics
import Cryptography
import DNSWire
import Settings

/// The contents of a `.private` file: `Name: value` lines in BIND's format v1.x.
///
/// Error messages never quote key material.
struct PrivateKeyFile {
    private struct Field {
        let line: Int
        let value: String
    }

    /// The numbers of an RSA key, in the order of `PrivateKeyParts.rsa`.
    private static let rsaFields = [
        "Modulus", "PublicExponent", "PrivateExponent", "Prime1", "Prime2", "Exponent1", "Exponent2", "Coefficient",
    ]
    private static let remedy = "use a .private file from 'regdns keygen dnssec' or dnssec-keygen"

    private let path: String
    /// The fields by their lowercased names.
    private var fields: [String: Field] = [:]

    /// - Parameter path: The file's path, for error messages.
    init(parsing text: String, path: String) throws(UserError) {
        self.path = path
        for (index, rawLine) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let line = PlainText.trimmed(rawLine.prefix { $0 != ";" && $0 != "#" }, \.isWhitespace)
            if line.isEmpty { continue }
            guard let colon = line.firstIndex(of: ":") else {
                throw invalid(line: index + 1, "expected a line of the form 'Name: value'")
            }
            let name = PlainText.trimmed(line[..<colon], \.isWhitespace).lowercased()
            let field = Field(line: index + 1, value: PlainText.trimmed(line[colon...].dropFirst(), \.isWhitespace))
            if let first = fields.updateValue(field, forKey: name) {
                throw invalid(line: field.line, "repeats the field of line \(first.line)")
            }
        }
        let format = try field("Private-key-format")
        guard format.value.lowercased().hasPrefix("v1.") else {
            throw invalid(line: format.line, "the format is \(PlainText.quoted(format.value, limit: 8)), expected v1.x")
        }
    }

    /// The number in a line such as `Algorithm: 13 (ECDSAP256SHA256)`.
    func algorithmNumber() throws(UserError) -> UInt8 {
        let field = try field("Algorithm")
        guard let number = UInt8(field.value.prefix(while: \.isNumber)) else {
            throw invalid(line: field.line, "Algorithm is not a number, expected a value such as 13")
        }
        return number
    }

    func key(_ algorithm: KeyAlgorithm) throws(UserError) -> PrivateKey {
        guard fields["label"] == nil || fields["privatekey"] != nil || fields["privateexponent"] != nil else {
            throw UserError(
                what: path, why: "refers to a key in a hardware security module, which regdns does not support",
                remedy: Self.remedy)
        }
        let parts: PrivateKeyParts
        switch algorithm {
        case .ecdsaP256SHA256: parts = .p256(try scalar(byteCount: 32))
        case .ecdsaP384SHA384: parts = .p384(try scalar(byteCount: 48))
        case .ed25519: parts = .ed25519(SecretBytes(try bytes("PrivateKey")))
        case .rsaSHA1, .nsec3RSASHA1, .rsaSHA256, .rsaSHA512:
            parts = .rsa(try Self.rsaFields.map { name throws(UserError) in SecretBytes(try bytes(name)) })
        }
        do {
            return try PrivateKey(parts)
        } catch {
            let detail = if case .unsuitable(let expected) = error { ", expected \(expected)" } else { "" }
            throw UserError(what: path, why: "is not a usable \(algorithm.mnemonic) key\(detail)", remedy: Self.remedy)
        }
    }

    func timing() throws(UserError) -> KeyTiming {
        var timing = KeyTiming()
        for event in KeyTiming.Event.allCases {
            guard let field = fields[event.rawValue.lowercased()] else { continue }
            let digits = Array(field.value.utf8)
            guard digits.count == 14, let seconds = TimeText.decode(digits[...]) else {
                throw UserError(
                    what: "\(path):\(field.line)",
                    why: "\(event.rawValue) is \(PlainText.quoted(field.value)), expected a UTC time as YYYYMMDDHHMMSS",
                    remedy: "correct the time or remove the line")
            }
            timing.times[event] = Int64(seconds)
        }
        return timing
    }

    /// Reads an ECDSA private key. Some tools omit its leading zeros, and others add one.
    private func scalar(byteCount: Int) throws(UserError) -> SecretBytes {
        let number = try bytes("PrivateKey").drop { $0 == 0 }
        return SecretBytes([UInt8](repeating: 0, count: max(0, byteCount - number.count)) + number)
    }

    private func bytes(_ name: String) throws(UserError) -> [UInt8] {
        let field = try field(name)
        guard let bytes = Base64Text.decode(field.value.filter { !$0.isWhitespace }.utf8), !bytes.isEmpty else {
            throw invalid(line: field.line, "\(name) is not valid base64")
        }
        return bytes
    }

    private func field(_ name: String) throws(UserError) -> Field {
        guard let field = fields[name.lowercased()] else {
            throw UserError(what: path, why: "has no '\(name):' line", remedy: Self.remedy)
        }
        return field
    }

    private func invalid(line: Int, _ why: String) -> UserError {
        UserError(what: "\(path):\(line)", why: why, remedy: Self.remedy)
    }
}
