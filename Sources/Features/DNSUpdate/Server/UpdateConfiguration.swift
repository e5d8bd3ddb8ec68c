import DNSWire
package import Settings
package import TSIG

/// The values of `UpdateSettings`.
package struct UpdateConfiguration: Sendable {
    let policy: UpdatePolicy
    /// Where the policy was set, for error messages.
    private let location: String

    package init(_ values: SettingValues) {
        var grants: [UpdateGrant] = []
        for case .grant(let grant) in values.list(UpdateSettings.policy) { grants.append(grant) }
        policy = UpdatePolicy(grants: grants)
        location = values.location(of: UpdateSettings.policy.spec.name)
    }

    /// Throws if the policy names a key that is not among `keys`.
    package func check(keys: [TSIGKey]) throws(UserError) {
        if let error = missingKey(where: { name in !keys.contains { $0.name == name } }) { throw error }
    }

    /// Returns the error for the first key of the policy that is missing.
    func missingKey(where isMissing: (OwnerName) -> Bool) -> UserError? {
        policy.grants.first { isMissing($0.key) }.map { grant in
            let key = grant.key.textWithoutFinalDot
            return UserError(
                what: "\(location) \(key)=\(grant.suffix.textWithoutFinalDot)",
                why: "no --tsig-key-file has a key named '\(key)'",
                remedy: "correct the name, or generate the key with 'regdns keygen tsig \(key) --out FILE'")
        }
    }
}
