import RegistryStore

/// The status of a discovery source (a *catalog*), for the status pages and metrics.
package struct SourceStatus: Sendable {
    package var source: String
    /// `connecting`, `connected`, `lost`.
    package var state: String
    /// Why the source is unreachable or the store rejects writes; empty if there is no problem.
    package var problem: String
    /// Whether this node writes the source's instances to the registry.
    package var isWriter: Bool
    /// The time of the last listing in Unix milliseconds; nil before the first.
    package var listedAt: Int64?
    /// The number of objects that the source lists, such as containers or files.
    package var sourceObjects: Int
    /// The number of registrations derived from those objects.
    package var registrations: Int
    /// The number of registry entries from this source that record this node (or the shared source) as a *witness*,
    /// meaning that it sees the instance.
    package var entries: Int
    /// Warnings about instances that were skipped, rejected or overridden.
    package var warnings: [String]
    package var counters: [(name: String, value: Int, help: String)]
    /// Whether startup can stop waiting: the first listing has been written, or has failed or stalled.
    package var isSettled: Bool
    /// Whether missing names get SERVFAIL because no node has loaded the source yet.
    package var awaitsInitialLoad: Bool
}

extension SourceStatus {
    init(_ core: SourceCore, entries: Int, isSettled: Bool, awaitsInitialLoad: Bool = false) {
        source = core.rules.source
        state = core.phase.rawValue
        problem = core.problem.isEmpty ? core.storeProblem : core.problem
        if problem.isEmpty, core.isUnreachable { problem = "the source does not respond to probes" }
        isWriter = core.isWriter ?? false
        listedAt = core.listedAt
        sourceObjects = core.sourceObjects.count
        registrations = core.wanted?.count ?? 0
        self.entries = entries
        warnings = core.warnings + core.rejectionWarnings
        warnings += core.taken.map { key in
            "\(core.wanted?[key]?.service ?? "")/\(key.id) is overridden by another registration with the same ID"
        }
        let counted = core.counters
        counters = [
            ("lists", counted.lists, "Full listings received from the source."),
            ("events", counted.events, "Change events received from the source."),
            ("losses", counted.losses, "Failed or interrupted connections to the source."),
            ("writes", counted.writes, "Registry writes and deletions made for the source."),
            ("refusals", counted.refusals, "Instances from the source that the store rejected."),
            ("races", counted.races, "Writes abandoned because the entry was changed concurrently."),
        ]
        self.isSettled = isSettled
        self.awaitsInitialLoad = awaitsInitialLoad
    }
}
