import DNSWire
import TSIG

/// One value of `--update-policy`: a key, and the name at and below which it may change records.
struct UpdateGrant: Hashable, Sendable {
    let key: OwnerName
    let suffix: OwnerName

    /// Parses `KEY=SUFFIX`.
    static func parse(_ text: String) -> UpdateGrant? {
        let parts = text.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, let key = TSIGKeyFile.keyName(parts[0]), !parts[1].isEmpty,
            !parts[1].contains(where: { $0 == "*" || $0.isWhitespace }), let suffix = try? DomainName(parts[1])
        else { return nil }
        return UpdateGrant(key: key, suffix: suffix.folded)
    }
}

/// Which keys may update which names.
struct UpdatePolicy: Sendable {
    let grants: [UpdateGrant]

    /// Throws REFUSED unless the key may change every name that the message changes. Prerequisites may name anything in
    /// the zone, so the key needs a grant for some part of it even if the message changes nothing.
    func authorize(_ message: UpdateMessage, key: OwnerName) throws(UpdateRejection) {
        let suffixes = grants.filter { $0.key == key }.map(\.suffix)
        guard suffixes.contains(where: { $0.isSubdomain(of: message.zone) || message.zone.isSubdomain(of: $0) }) else {
            throw .prohibited("--update-policy gives this key no names in the zone")
        }
        for (name, _) in message.operations where !suffixes.contains(where: name.isSubdomain) {
            throw .prohibited("--update-policy does not allow this key to change \(name)")
        }
    }
}
