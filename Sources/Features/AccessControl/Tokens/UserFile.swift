import Basics

/// A parsed file of users for etcd authentication.
///
/// Each line has a name, a password hash, a namespace and, optionally, the key prefixes that the user may access.
/// Spaces in a field are written as `%20`. Lines that start with `#` are comments.
package struct UserFile: Sendable {
    package struct User: Equatable, Sendable {
        package let password: PasswordHash
        package let namespace: String
        /// The key prefixes that the user may access. If empty, the user may access the whole namespace.
        package let prefixes: [[UInt8]]
    }

    package struct ParseError: Error, Hashable, Sendable {
        package let line: Int
        package let why: String
    }

    package let users: [String: User]
    /// A hash with the cost that most users have, to be computed for unknown names. Nil if there are no users.
    let typicalHash: PasswordHash?

    /// Creates an empty set of users.
    package init() {
        users = [:]
        typicalHash = nil
    }

    package init(_ text: String) throws(ParseError) {
        var users: [String: User] = [:]
        // Split bytes rather than characters: a space followed by a combining accent is a single `Character`.
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (number, line) in lines.enumerated() {
            let fields = line.split { [0x20, 0x09, 0x0d].contains($0) }.map { Substring($0) }
            guard let first = fields.first, !first.hasPrefix("#") else { continue }
            func parseError(_ why: String) -> ParseError { ParseError(line: number + 1, why: why) }
            guard fields.count >= 3 else {
                throw parseError("expected NAME HASH NAMESPACE, got \(fields.count) of these 3 fields")
            }
            guard let password = PasswordHash(fields[1]) else {
                throw parseError("the second field is not a valid password hash")
            }
            let decoded = fields.map { Self.decode($0) }
            guard let name = String(validating: decoded[0], as: UTF8.self),
                let namespace = String(validating: decoded[2], as: UTF8.self)
            else { throw parseError("the name or namespace is not valid UTF-8") }
            guard users[name] == nil else { throw parseError("the user is already defined on an earlier line") }
            users[name] = User(password: password, namespace: namespace, prefixes: Array(decoded.dropFirst(3)))
        }
        self.users = users
        typicalHash =
            Dictionary(grouping: users.values.map(\.password), by: \.work).values
            .max { $0.count < $1.count }?.first
    }

    /// Formats a user as one line of the file.
    package static func line(name: String, password: PasswordHash, namespace: String, prefixes: [String]) -> String {
        ([encode(name), password.description, encode(namespace)] + prefixes.map(encode)).joined(separator: " ")
    }

    /// Percent-encodes spaces, control bytes below 0x20, `%` (0x25) and `#` (0x23).
    private static func encode(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8) { $0 > 0x20 && $0 != 0x25 && $0 != 0x23 }, as: UTF8.self)
    }

    private static func decode(_ field: Substring) -> [UInt8] {
        // A % that does not start an escape is taken literally.
        PercentText.decode(Array(field.utf8)[...]) { (_) throws(Never) in }
    }
}
