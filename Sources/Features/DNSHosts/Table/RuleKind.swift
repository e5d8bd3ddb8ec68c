import DNSServer

/// What the rules of one `HostsIndex` of a blocklist or an allowlist do.
struct RuleKind: Equatable, Sendable {
    /// The effect of a rule. Of all rules that match a name, the greatest action applies, as in AdGuard Home.
    enum Action: Comparable, Sendable {
        case block
        /// An exception in a blocklist, such as `@@||example.com^`.
        case except
        /// A rule with the `$important` modifier.
        case blockImportant
        case exceptImportant
        /// Any rule in an allowlist.
        case allow

        var blocks: Bool { self == .block || self == .blockImportant }
    }

    /// The names that a rule matches.
    enum Scope: Sendable {
        case name
        case subdomains
        case nameAndSubdomains
    }

    let action: Action
    let scope: Scope
    /// Applies only if the action blocks.
    let response: BlockResponse
}
