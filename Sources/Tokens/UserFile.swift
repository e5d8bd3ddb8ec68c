import Basics

/// The users of a file, one a line: name, hash of the password, namespace, and prefixes of the keys that they may use;
/// without any it is all keys. Blanks in a name are written `%20`. Lines that begin with `#` are remarks.
package struct UserFile: Sendable {
    package struct User: Sendable {
        package let password: PasswordHash
        package let namespace: String
        /// Empty: all keys of the namespace.
        package let prefixes: [[UInt8]]
    }

    package struct Fault: Error, Hashable, Sendable {
        package let line: Int
        package let why: String
    }

    package let users: [String: User]

    /// Nobody.
    package init() { users = [:] }

    package init(_ text: String) throws(Fault) {
        var users: [String: User] = [:]
        // By octets, as `line` writes them: as text a blank and an accent behind it would be one character.
        let lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (number, line) in lines.enumerated() {
            let words = line.split { [0x20, 0x09, 0x0d].contains($0) }.map { Substring($0) }
            guard let first = words.first, !first.hasPrefix("#") else { continue }
            func fault(_ why: String) -> Fault { Fault(line: number + 1, why: why) }
            guard words.count >= 3 else {
                throw fault("expected NAME HASH NAMESPACE, got \(words.count) of these 3 fields")
            }
            guard let password = PasswordHash(words[1]) else {
                throw fault("the second field is not a valid password hash")
            }
            let texts = words.map { Self.decode($0) }
            guard let name = String(validating: texts[0], as: UTF8.self),
                let namespace = String(validating: texts[2], as: UTF8.self)
            else { throw fault("the name or namespace is not valid UTF-8") }
            guard users[name] == nil else { throw fault("the user is already defined on an earlier line") }
            users[name] = User(password: password, namespace: namespace, prefixes: Array(texts.dropFirst(3)))
        }
        self.users = users
    }

    /// The line of a user.
    package static func line(name: String, password: PasswordHash, namespace: String, prefixes: [String]) -> String {
        ([encode(name), password.description, encode(namespace)] + prefixes.map(encode)).joined(separator: " ")
    }

    private static func encode(_ text: String) -> String {
        String(decoding: PercentText.encode(text.utf8) { $0 > 0x20 && $0 != 0x25 && $0 != 0x23 }, as: UTF8.self)
    }

    private static func decode(_ word: Substring) -> [UInt8] {
        // A lone % stands for itself.
        PercentText.decode(Array(word.utf8)[...]) { (_) throws(Never) in }
    }
}
