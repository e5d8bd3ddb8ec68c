import Synchronization

/// While the registry has a gap, the missing names that it may affect get SERVFAIL instead of NXDOMAIN, and existing
/// names resolve as usual.
extension DNSView {
    /// The bits of `gaps`.
    private enum Gap: UInt8 {
        case unreadSource = 1
        case rejectedEntries = 2
    }

    /// Sets whether a source of the default namespace has yet to be loaded.
    func setAwaitsSource(_ awaitsSource: Bool) { set(.unreadSource, to: awaitsSource) }

    /// Sets whether the registry lacks replicated entries that did not fit. They may belong to any namespace.
    func setLacksEntries(_ isLacking: Bool) {
        guard isLacking != lacksEntries else { return }
        set(.rejectedEntries, to: isLacking)
        // Drops the cached negative responses.
        if isLacking { changeAuthority(rebuilding: true) { _ in } }
    }

    package var awaitsSource: Bool { gaps.load(ordering: .acquiring) & Gap.unreadSource.rawValue != 0 }
    package var lacksEntries: Bool { gaps.load(ordering: .acquiring) & Gap.rejectedEntries.rawValue != 0 }

    private func set(_ gap: Gap, to isSet: Bool) {
        let (old, new) =
            isSet
            ? gaps.bitwiseOr(gap.rawValue, ordering: .acquiringAndReleasing)
            : gaps.bitwiseAnd(~gap.rawValue, ordering: .acquiringAndReleasing)
        if old != new { updateComplete() }
    }
}
