import Basics
import Cryptography
package import DNSWire
import Files
import Settings

/// Reads and writes the `key` statements of BIND and ISC dhcpd.
///
/// In a damaged file, any token may be a secret. Errors therefore quote only the names of keys and algorithms.
package enum TSIGKeyFile {
    struct SyntaxError: Error, Equatable {
        let line: Int
        let why: String
        var remedy = TSIGKeyFile.remedy
    }

    /// A key and the line on which its statement begins.
    typealias Statement = (key: TSIGKey, line: Int)

    static let remedy =
        "write each key as 'key \"NAME\" { algorithm hmac-sha256; secret \"BASE64\"; };', or generate one with "
        + "'regdns keygen tsig NAME'"
    private static let maxBytes = 1 << 20

    /// Returns the statement for a new random key as `tsig-keygen` formats it, without the final newline.
    package static func generate(name: OwnerName, algorithm: TSIGAlgorithm) -> String {
        let secret = Base64Text.encode([UInt8].random(count: algorithm.macSize))
        // Key files have no escapes, so characters such as `@` must not be escaped as in a zone file.
        let text = String(decoding: Array(name.labels.joined(separator: ".".utf8)), as: UTF8.self)
        return "key \"\(text)\" {\n\talgorithm \(algorithm.rawValue);\n\tsecret \"\(secret)\";\n};"
    }

    /// Parses a key name, which is a domain name that needs no quoting or escaping.
    package static func keyName(_ text: String) -> OwnerName? {
        let isPlain = text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7f && !"\"'\\;{}=,".utf8.contains($0) }
        guard isPlain, let name = try? DomainName(text).folded, !name.isRoot else { return nil }
        return name
    }

    static func read(_ path: String, location: String) throws(UserError) -> [Statement] {
        let text: String
        do {
            text = try TextFile.text(path, maxBytes: maxBytes, invalidBytes: .keep)
        } catch {
            throw UserError(what: "\(location) \(path)", why: error.why, remedy: "check the path and the file")
        }
        do {
            return try parse(text)
        } catch {
            throw UserError(what: "\(path):\(error.line)", why: error.why, remedy: error.remedy)
        }
    }

    static func parse(_ text: String) throws(SyntaxError) -> [Statement] {
        var lexer = KeyFileLexer(text)
        var statements: [Statement] = []
        while let token = try lexer.next() {
            // dhcpd does not require the semicolon after a statement.
            if token == .punctuation(";"), !statements.isEmpty { continue }
            guard case .text(let word) = token, word.lowercased() == "key" else {
                throw SyntaxError(line: lexer.line, why: "expected a 'key' statement")
            }
            let line = lexer.line
            statements.append((try readKey(&lexer), line))
        }
        return statements
    }

    /// Reads a statement from after its keyword to its closing brace.
    private static func readKey(_ lexer: inout KeyFileLexer) throws(SyntaxError) -> TSIGKey {
        let start = lexer.line
        guard case .text(let text) = try lexer.next(), let name = keyName(text) else {
            throw SyntaxError(line: lexer.line, why: "expected a domain name after 'key'")
        }
        guard try lexer.next() == .punctuation("{") else {
            throw SyntaxError(line: lexer.line, why: "expected '{' after the name of the key")
        }
        let subject = "key '\(name.textWithoutFinalDot)'"
        let fields = try readFields(&lexer, of: subject)
        guard let algorithmField = fields["algorithm"] else {
            throw SyntaxError(line: start, why: "\(subject) has no algorithm")
        }
        guard let secretField = fields["secret"] else {
            throw SyntaxError(line: start, why: "\(subject) has no secret")
        }
        let (algorithm, minMACSize) = try readAlgorithm(algorithmField, of: subject)
        let digits = String(secretField.value.unicodeScalars.filter { !KeyFileLexer.isSpace($0) })
        guard let secret = Base64Text.decode(digits.utf8), !secret.isEmpty else {
            let problem = digits.isEmpty ? "empty" : "not valid base64"
            throw SyntaxError(line: secretField.line, why: "the secret of \(subject) is \(problem)")
        }
        return TSIGKey(name: name, algorithm: algorithm, secret: SecretBytes(secret), minMACSize: minMACSize)
    }

    private typealias Field = (value: String, line: Int)

    private static func readFields(
        _ lexer: inout KeyFileLexer, of subject: String
    ) throws(SyntaxError) -> [String: Field] {
        var fields: [String: Field] = [:]
        while true {
            let token = try lexer.next()
            if token == .punctuation("}") { return fields }
            guard case .text(let word) = token, ["algorithm", "secret"].contains(word.lowercased()) else {
                throw SyntaxError(line: lexer.line, why: "expected 'algorithm', 'secret' or '}' in \(subject)")
            }
            let (field, line) = (word.lowercased(), lexer.line)
            guard case .text(let value) = try lexer.next(), try lexer.next() == .punctuation(";") else {
                throw SyntaxError(line: line, why: "expected a value and ';' after '\(field)' in \(subject)")
            }
            guard fields.updateValue((value, line), forKey: field) == nil else {
                throw SyntaxError(line: line, why: "\(subject) has more than one \(field)")
            }
        }
    }

    /// Reads an algorithm name. As in BIND, a suffix such as `-128` allows MACs that are truncated to so many bits.
    private static func readAlgorithm(
        _ field: Field, of subject: String
    ) throws(SyntaxError) -> (TSIGAlgorithm, minMACSize: Int?) {
        var text = field.value.lowercased()
        if text.hasSuffix(".") { text.removeLast() }
        for algorithm in TSIGAlgorithm.allCases {
            if text == algorithm.rawValue { return (algorithm, nil) }
            if let size = algorithm.validMACSizes.first(where: { text == "\(algorithm.rawValue)-\($0 * 8)" }) {
                return (algorithm, size)
            }
        }
        let why =
            if text.hasPrefix("hmac-md5") {
                "\(subject) uses hmac-md5, which RFC 8945 forbids"
            } else if text.hasPrefix("hmac-") || text.hasPrefix("gss-") {
                "\(subject) has the unsupported algorithm '\(text.prefix(20))'"
            } else {
                "\(subject) has an unknown algorithm"
            }
        let names = TSIGAlgorithm.allCases.map(\.rawValue).joined(separator: ", ")
        throw SyntaxError(line: field.line, why: why, remedy: "use one of \(names), here and on the client")
    }
}
