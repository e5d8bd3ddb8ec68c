import RegistryStore

/// How a source is, for people and for metrics.
package struct CatalogAccount: Sendable {
    package var source: String
    /// `connecting`, `connected`, `lost`.
    package var state: String
    /// Why the source is away, or the store takes nothing; empty when all is well.
    package var problem: String
    /// Whether it is this node that writes what the source has, and no other one.
    package var isWriter: Bool
    /// Unix milliseconds of the last list; nil before the first.
    package var listedAt: Int64?
    /// What it lists: containers, files.
    package var things: Int
    /// Registrations that follow from them.
    package var registrations: Int
    /// Entries of the registry that this node sees there.
    package var entries: Int
    /// What its owner should know: what is left out, refused, or taken by others.
    package var complaints: [String]
    package var counters: [(name: String, value: Int, help: String)]
    /// Whether the server has waited for it long enough: its first list is in the registry, or does not come.
    package var isSettled: Bool
    /// Whether missing names get SERVFAIL because no node has loaded the source yet.
    package var awaitsInitialLoad: Bool
}

extension CatalogAccount {
    init(_ core: CatalogCore, entries: Int, isSettled: Bool, awaitsInitialLoad: Bool = false) {
        source = core.rules.source
        state = core.phase.rawValue
        problem = core.problem.isEmpty ? core.storeProblem : core.problem
        if problem.isEmpty, core.isUnreachable { problem = "the source does not respond to probes" }
        isWriter = core.isWriter ?? false
        listedAt = core.listedAt
        things = core.things.count
        registrations = core.wanted?.count ?? 0
        self.entries = entries
        complaints = core.complaints + core.refusalLines
        complaints += core.taken.map { key in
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
