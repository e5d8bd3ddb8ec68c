import Basics
package import RegistryStore

/// What a scoped token may do within its namespace. It may read every service, and write the services and the keys that
/// it names. It may read only the plain keys that it names.
///
/// A user with key prefixes has a scope too, which covers only those keys.
package final class TokenScope: Equatable, Sendable {
    /// Service names, or prefixes followed by `*`.
    package let services: [String]
    /// Key prefixes as the etcd API shows them.
    package let keyPrefixes: [String]
    package let isReadOnly: Bool
    /// Whether this is the scope of a user. Its prefixes also count below the SkyDNS prefix, and limit all reads.
    package let isUser: Bool
    /// `keyPrefixes`, or a user's prefixes, which need not be text.
    private let prefixes: [[UInt8]]
    /// `services` in the form that every heartbeat is checked against.
    private let patterns: [(start: [UInt8], isPrefix: Bool)]

    package init(services: [String], keyPrefixes: [String], isReadOnly: Bool) {
        self.services = services
        self.keyPrefixes = keyPrefixes
        self.isReadOnly = isReadOnly
        isUser = false
        prefixes = keyPrefixes.map { Array($0.utf8) }
        patterns = services.map { pattern in
            let isPrefix: Bool = pattern.utf8.last == UInt8(ascii: "*")
            return (Array(pattern.utf8.dropLast(isPrefix ? 1 : 0)), isPrefix)
        }
    }

    package init(userPrefixes: [[UInt8]]) {
        services = []
        keyPrefixes = []
        isReadOnly = false
        isUser = true
        prefixes = userPrefixes
        patterns = []
    }

    /// The scope of another site's token, which may read only the exports.
    package static let sitePeer = TokenScope(services: [], keyPrefixes: [], isReadOnly: true)

    package var isSitePeer: Bool { self === Self.sitePeer }

    /// The scope that is stored as the owner of what this one writes. Nil for a user, whose keys the operator chose.
    package var owner: TokenScope? { isUser ? nil : self }

    package static func == (a: TokenScope, b: TokenScope) -> Bool {
        a.services == b.services && a.prefixes == b.prefixes && a.isReadOnly == b.isReadOnly && a.isUser == b.isUser
            && a.isSitePeer == b.isSitePeer
    }

    /// Whether a pattern is a name or a prefix followed by `*`.
    package static func isValid(pattern: String) -> Bool {
        !pattern.isEmpty && !pattern.utf8.dropLast().contains(UInt8(ascii: "*"))
    }

    package func includes(service name: String) -> Bool {
        let count: Int = name.utf8.count
        return patterns.contains { start, isPrefix in
            (isPrefix ? count >= start.count : count == start.count) && name.utf8.starts(with: start)
        }
    }

    /// Also matches the name in lowercase if the instance's API sends names in uppercase.
    package func includes(service name: String, origin: @autoclosure () -> String?) -> Bool {
        includes(service: name) || StoredAPI.hasUppercaseNames(origin: origin()) && includes(service: name.lowercased())
    }

    /// Whether a name is in uppercase, as some APIs send it, and matches in lowercase.
    func includes(uppercaseService name: String) -> Bool {
        name == name.uppercased() && includes(service: name.lowercased())
    }

    /// Whether the scope includes the name in some letter case.
    func includes(serviceInAnyCase name: String) -> Bool {
        TokenScope(services: services.map { $0.lowercased() }, keyPrefixes: [], isReadOnly: isReadOnly)
            .includes(service: name.lowercased())
    }

    /// Whether the entry is an instance of one of the token's services.
    package func includes(_ entry: Entry) -> Bool {
        entry.indexedService.map { includes(service: $0, origin: entry.instance?.origin) } ?? false
    }

    /// Whether this scope has every service and key of another.
    package func includes(_ other: TokenScope) -> Bool {
        other.prefixes.allSatisfy { includes(key: $0) }
            && other.patterns.allSatisfy { theirs in
                patterns.contains { $0.isPrefix ? theirs.start.starts(with: $0.start) : $0 == theirs }
            }
    }

    /// Whether one prefix covers the whole range.
    package func includes(keys range: KeyRange) -> Bool {
        prefixes.contains { range.without(KeyRange(prefix: $0)).isEmpty }
    }

    package func includes(key: [UInt8]) -> Bool { prefixes.contains { key.starts(with: $0) } }
}

/// The denials of a scoped token. Each names the missing right as an option of `regdns token`.
extension RegistryError {
    package static let readOnlyToken: RegistryError = .denied(reason: "writing needs a token without --read-only")

    static let sitePeerToken: RegistryError = .denied(reason: "this route needs a token without --site-peer")

    package static func denied(service: String, _ cause: String = "this request") -> RegistryError {
        .denied(reason: "\(cause) needs a token with --service \(PlainText.quoted(service))")
    }

    package static func denied(key: [UInt8]) -> RegistryError {
        let text: String = PlainText.quoted(String(decoding: key, as: UTF8.self))
        return .denied(reason: "this request needs a token whose --key-prefix covers \(text)")
    }

    package static func needsUnscopedToken(_ action: String) -> RegistryError {
        .denied(reason: "\(action) needs a token without a scope")
    }
}
