package import Settings

/// The settings of dynamic updates.
package enum UpdateSettings {
    static let policy = Setting(
        "update-policy", "KEY=SUFFIX", .updateGrant, default: "off", list: true, reloadable: true,
        help: "Allow dynamic updates (RFC 2136) that are signed with this TSIG key, at and below this name.")

    package static let all = [policy.spec]
}

/// One value of `--update-policy`.
enum UpdatePolicyValue: Sendable {
    case off
    case grant(UpdateGrant)
}

extension ValueParser where Value == UpdatePolicyValue {
    static let updateGrant = ValueParser(
        noun: "a key name and a domain", example: "KEY=SUFFIX without wildcards, such as dhcp=lan.skydns.local"
    ) { $0 == "off" ? .off : UpdateGrant.parse($0).map(UpdatePolicyValue.grant) }
}
