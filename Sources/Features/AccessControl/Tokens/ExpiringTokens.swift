import APISupport
import RegistryStore
import ServerRuntime
import Settings

/// The tokens that clients have used in the last tenth of their lifetime, or after it. Of each holder's tokens, it has
/// the one that expires first.
struct ExpiringTokens: Sendable {
    /// A correctly signed token that expires.
    struct Token: Sendable {
        /// The same for a token and its replacement, which have the same namespace, and subject or else scope.
        let holder: TokenHash
        let lifetime: TokenLifetime

        init(_ identity: Identity, lifetime: TokenLifetime) {
            holder = Self.holder(identity)
            self.lifetime = lifetime
        }

        static func holder(_ identity: Identity) -> TokenHash {
            let tenant: String = identity.namespace?.tenant ?? ""
            let kind: String = identity.scope?.isSitePeer == true ? "site" : "client"
            let scope: [String] = identity.scope.map { $0.services + $0.keyPrefixes } ?? []
            let name: String = identity.subject.map { "=" + $0 } ?? scope.sorted().joined(separator: " ")
            return TokenHash("\(kind) \(tenant.utf8.count):\(tenant)\(name)")
        }

        func credential(of identity: Identity) -> ExpiringCredential {
            lifetime.credential(
                identity.scope?.isSitePeer == true ? .siteToken : .clientToken,
                .holder(subject: identity.subject, namespace: identity.namespace?.tenant ?? ""))
        }
    }

    private struct Use {
        let credential: ExpiringCredential
        let candidate: RevocationList.Candidate
        var usedAt: Int64
    }

    /// The most holders in each of the two tables.
    static let maxHolders: Int = 1_024
    /// How long a token counts as in use after a request, in seconds.
    static let idleSeconds: Int64 = 3_600

    /// Short-lived tokens have their own table, so that they cannot crowd out the others.
    private var tables: [[TokenHash: Use]] = [[:], [:]]
    /// No token of the table expires later. It spares most requests the search of a full table.
    private var latestExpiries: [Int64] = [0, 0]
    /// The requests whose token found its table full.
    private(set) var untracked: Int = 0

    /// Records a request with a token in its last tenth. All times are in Unix seconds.
    mutating func recordUse(of token: Token, by identity: Identity, _ candidate: RevocationList.Candidate, now: Int64) {
        let table: Int = token.lifetime.isShort ? 1 : 0
        if let index = tables[table].index(forKey: token.holder) {
            let expiry: Int64 = tables[table].values[index].credential.expiry
            if expiry == token.lifetime.expiry { tables[table].values[index].usedAt = now }
            guard token.lifetime.expiry < expiry else { return }
        } else if tables[table].count >= Self.maxHolders {
            untracked += 1
            guard evict(from: table, forOneUntil: token.lifetime.expiry) else { return }
        }
        latestExpiries[table] = max(latestExpiries[table], token.lifetime.expiry)
        tables[table][token.holder] = Use(credential: token.credential(of: identity), candidate: candidate, usedAt: now)
    }

    /// Forgets the least urgent token of a table, if it lasts longer than `expiry`. Returns whether it did.
    private mutating func evict(from table: Int, forOneUntil expiry: Int64) -> Bool {
        guard expiry < latestExpiries[table],
            let latest = tables[table].max(by: { $0.value.credential.expiry < $1.value.credential.expiry })
        else { return false }
        latestExpiries[table] = latest.value.credential.expiry
        return expiry < latestExpiries[table] && tables[table].removeValue(forKey: latest.key) != nil
    }

    /// Forgets a holder's token, because one that lasts longer has appeared. Its next use records it again.
    mutating func replace(tokenOf identity: Identity, byOneUntil expiry: Int64) {
        guard tables.contains(where: { !$0.isEmpty }) else { return }
        let holder: TokenHash = Token.holder(identity)
        for table in tables.indices where tables[table][holder]?.credential.expiry ?? .max < expiry {
            tables[table][holder] = nil
        }
    }

    /// Forgets the tokens that are idle or revoked, and the short-lived ones that have expired. Returns the others.
    mutating func inUse(now: Int64, isRevoked: (RevocationList.Candidate) -> Bool) -> [ExpiringCredential] {
        tables = tables.map { table in
            table.filter { _, use in
                abs(now - use.usedAt) < Self.idleSeconds && !isRevoked(use.candidate)
                    && !(use.credential.isShortLived && use.credential.expiry <= now)
            }
        }
        return tables.flatMap { $0.values.map(\.credential) }
    }
}
