import Basics
package import JSON
package import RegistryStore

/// The record that one token, or the tokens of one subject, are no longer accepted.
///
/// A record is never changed: revoking a subject again adds one with a later time. So neither concurrent writes nor a
/// restore can weaken a revocation.
package struct Revocation: Hashable, Sendable {
    /// The name of the namespace that the tokens are for.
    package let tenant: String
    /// The subject whose tokens are revoked. With `tokenHash`, it only describes that token.
    package let subject: String?
    /// The SHA-256 of the token's signed header and payload, in hexadecimal. Nil if the record is about a subject.
    package let tokenHash: String?
    /// When it was revoked, in Unix milliseconds. A subject's tokens that were issued later remain valid.
    package let time: Int64
    /// When the token expires, in Unix milliseconds. Nil if it never does, and for a subject.
    package let expiry: Int64?

    package static let namespace: Namespace = Namespace.default.with(.revocations)
    package static let path: String = "/api/v1/revocations"
    package static let restorePath: String = path + "/restore"
    /// The most revocations in one request to `restorePath`.
    package static let batchLimit: Int = 64
    package static let maxSubjectBytes: Int = 255

    package init(subject: String, in tenant: String, at time: Int64) {
        self.init(tenant, subject, nil, time, nil)
    }

    package init(tokenHash: String, subject: String?, in tenant: String, at time: Int64, expiry: Int64?) {
        self.init(tenant, subject, tokenHash, time, expiry)
    }

    private init(_ tenant: String, _ subject: String?, _ tokenHash: String?, _ time: Int64, _ expiry: Int64?) {
        self.tenant = tenant
        self.subject = subject
        self.tokenHash = tokenHash
        self.time = time
        self.expiry = expiry
    }

    // MARK: JSON

    /// Returns nil if the value is not a valid record.
    package init?(_ json: JSONValue) {
        let subject: String? = json.member("subject")?.stringValue
        let tokenHash: String? = json.member("token_sha256")?.stringValue
        let expiry: Int64? = CivilTime.unixMilliseconds(rfc3339: json.text("expires"))
        guard let tenant = json.member("namespace")?.stringValue, !tenant.isEmpty,
            let time = CivilTime.unixMilliseconds(rfc3339: json.text("revoked")),
            json.member("token_sha256") == nil ? subject?.isEmpty == false : tokenHash.map(Self.isHash) == true,
            json.member("expires") == nil || expiry != nil && tokenHash != nil
        else { return nil }
        self.init(tenant, subject, tokenHash, time, expiry)
    }

    private static func isHash(_ text: String) -> Bool {
        text.utf8.count == 64 && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// The form in the store, the HTTP API and backups.
    package var json: JSONValue {
        let fields: [(String, String?)] = [
            ("namespace", tenant), ("subject", subject), ("token_sha256", tokenHash),
            ("revoked", CivilTime(unixMilliseconds: time).rfc3339),
            ("expires", expiry.map { CivilTime(unixMilliseconds: $0).rfc3339 }),
        ]
        return .object(fields.compactMap { name, text in text.map { (name, .string($0)) } })
    }

    // MARK: Storage

    /// Returns nil if the entry is not a valid record.
    package init?(_ entry: Entry) {
        guard entry.namespace == Self.namespace, let json = entry.storedValue.flatMap({ try? JSONValue.parse($0) })
        else { return nil }
        self.init(json)
        guard key == entry.key else { return nil }
    }

    /// Returns all stored records, the oldest first.
    package static func all(in registry: Registry) -> [Revocation] {
        registry.snapshot().entries(in: namespace).compactMap(Revocation.init).sorted { $0.time < $1.time }
    }

    /// Returns the hash that stands for a subject in one namespace, in hexadecimal.
    package static func hash(ofSubject subject: String, in tenant: String) -> String {
        SHA256.hex(Array("\(tenant.utf8.count):\(tenant)\(subject)".utf8), digits: 32)
    }

    package var key: [UInt8] {
        if let tokenHash { return Array("token/\(tokenHash)".utf8) }
        return Array("subject/\(Self.hash(ofSubject: subject ?? "", in: tenant))/\(time)".utf8)
    }

    package var put: Intent {
        .put(namespace: Self.namespace, key: key, value: .bytes(json.serialized()), lease: .permanent)
    }
}
