import RegistryStore
import Synchronization

/// While the registry has a gap, the missing names that it may affect get SERVFAIL instead of NXDOMAIN, and existing
/// names resolve as usual.
extension DNSView {
    /// The bits of `gaps`.
    private enum Gap: UInt8 {
        case unreadSource = 1
        case rejectedEntries = 2
        case unconfirmed = 4
    }

    /// Applies the registry's gaps. Calls must not overlap.
    func follow(_ completeness: Completeness) {
        let isUnconfirmed: Bool = completeness.missingConfirmation != nil
        let hadEntries: Bool = !lacksEntries
        set(.unreadSource, to: completeness.has(.unreadSource))
        set(.rejectedEntries, to: completeness.missingEntries != nil)
        set(.unconfirmed, to: isUnconfirmed)
        let ttl: UInt32 = isUnconfirmed || completeness.has(.soleSurvivor) ? UnavailableNames.maxNegativeTTL : .max
        guard hadEntries && lacksEntries || ttl != parts.withLock({ $0.authority.maxNegativeTTL }) else { return }
        // This also drops the cached negative responses.
        changeAuthority(rebuilding: true) { $0.maxNegativeTTL = ttl }
    }

    /// Whether a source of the default namespace has yet to be loaded.
    package var awaitsSource: Bool { has(.unreadSource) }
    /// Whether the registry is known to lack entries of any namespace, so that updates are refused too.
    package var hasRejectedEntries: Bool { has(.rejectedEntries) }
    /// Whether the registry may lack entries of any namespace.
    package var lacksEntries: Bool { has(.rejectedEntries) || has(.unconfirmed) }

    private func has(_ gap: Gap) -> Bool { gaps.load(ordering: .acquiring) & gap.rawValue != 0 }

    private func set(_ gap: Gap, to isSet: Bool) {
        let (old, new) =
            isSet
            ? gaps.bitwiseOr(gap.rawValue, ordering: .acquiringAndReleasing)
            : gaps.bitwiseAnd(~gap.rawValue, ordering: .acquiringAndReleasing)
        if old != new { updateComplete() }
    }
}
