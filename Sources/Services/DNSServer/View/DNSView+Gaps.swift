import Synchronization

/// While the registry has a gap, missing names of the default namespace get SERVFAIL instead of NXDOMAIN, and existing
/// names resolve as usual.
extension DNSView {
    /// The bits of `gaps`.
    private enum Gap: UInt8 {
        case unreadSource = 1
        case rejectedEntries = 2
    }

    /// Sets whether a source of the default namespace has yet to be loaded.
    package func setAwaitsSource(_ awaitsSource: Bool) { set(.unreadSource, to: awaitsSource) }

    /// Sets whether the registry lacks replicated entries that did not fit.
    package func setLacksEntries(_ lacksEntries: Bool) { set(.rejectedEntries, to: lacksEntries) }

    /// Whether the registry has a gap of either kind.
    var awaitsSource: Bool { gaps.load(ordering: .acquiring) != 0 }

    private func set(_ gap: Gap, to isSet: Bool) {
        let (old, new) =
            isSet
            ? gaps.bitwiseOr(gap.rawValue, ordering: .acquiringAndReleasing)
            : gaps.bitwiseAnd(~gap.rawValue, ordering: .acquiringAndReleasing)
        if old != new { updateComplete() }
    }
}
