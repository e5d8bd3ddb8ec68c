import Basics
import DNSServer
import DNSWire
import Settings
import SignedResponses

/// Decides which zones to serve, given the results of reading the zone files.
///
/// Each zone comes from one file, and an invalid file affects only its own zone. The previous version of that zone is
/// served if there is one. Otherwise, queries for the zone get SERVFAIL.
struct ZoneSelection: Sendable {
    /// Why a file cannot be served as it is.
    struct Problem: Hashable, Sendable, CustomStringConvertible {
        let error: UserError
        /// The consequence for clients.
        var effect: String

        var description: String { PlainText.oneLine("\(error.summary); \(effect)") }
    }

    private(set) var zones: [ZoneSource: ZoneFile] = [:]
    /// Placeholders that return SERVFAIL for zones without a usable file.
    private(set) var placeholders: [OwnerName: ServedZone] = [:]
    private(set) var problems: [ZoneSource: Problem] = [:]
    /// Files with a CNAME that conflicts with a registered instance. The conflict can end without any change to the
    /// file.
    private(set) var conflicts: Set<ZoneSource> = []

    /// Creates an empty selection.
    init() {}

    /// - Parameters:
    ///   - previous: The previous selection, or nil at startup.
    ///   - checksAll: Whether zones that are already served are checked again for conflicts with instances.
    init(
        _ results: [ZoneSource: ZoneLoadResult], after previous: ZoneSelection?, checksAll: Bool, _ view: DNSView
    ) {
        var owners: [OwnerName: ZoneSource] = [:]
        for (source, result) in Self.inOrder(results, previous) {
            let old = previous?.zones[source]
            var chosen = old
            switch result.zone {
            case .failure(let error): problems[source] = Problem(error: error, effect: "")
            case .success(let new):
                if let owner = owners[new.origin] {
                    problems[source] = Problem(error: source.duplicateError(zone: new.origin, owner: owner), effect: "")
                    break
                }
                let wasChecked = new.served === old?.served && previous?.conflicts.contains(source) != true
                // A pre-signed zone hides registrations, which `SignedFileProblem` reports.
                guard checksAll || !wasChecked, new.served.presigned == nil, let name = view.conflict(of: new.served)
                else {
                    chosen = new
                    break
                }
                conflicts.insert(source)
                problems[source] = Problem(error: Self.conflict(source, name), effect: "")
                // At startup it is unknown which came first. If it was the file, the zone was being served, so serve
                // it.
                if previous == nil { chosen = new }
            }
            if let chosen, owners[chosen.origin] == nil {
                zones[source] = chosen
                owners[chosen.origin] = source
            }
        }
        problems = problems.filter { results[$0.key]?.isMissing == false }
        for source in problems.keys.sorted() {
            let effect = effect(of: source, results[source], owners, previous, view)
            problems[source]?.effect = effect
        }
    }

    /// Orders files by priority: those that already serve their zone, then new claimants, then files that have
    /// disappeared.
    private static func inOrder(
        _ results: [ZoneSource: ZoneLoadResult], _ previous: ZoneSelection?
    ) -> [(source: ZoneSource, result: ZoneLoadResult)] {
        var ranks: [[(source: ZoneSource, result: ZoneLoadResult)]] = [[], [], []]
        for source in results.keys.sorted() {
            guard let result = results[source] else { continue }
            var rank = previous?.zones[source] == nil ? 1 : 0
            if case .success(let new) = result.zone, new.origin != previous?.zones[source]?.origin { rank = 1 }
            ranks[result.isMissing ? 2 : rank].append((source, result))
        }
        return Array(ranks.joined())
    }

    private static func conflict(_ source: ZoneSource, _ name: OwnerName) -> UserError {
        UserError(
            what: source.file, why: "CNAME \(name) conflicts with a registered instance of the same name",
            remedy: "rename one of them")
    }

    /// Describes the consequence of a file's problem, and adds a SERVFAIL placeholder if no file can serve its zone.
    private mutating func effect(
        of source: ZoneSource, _ result: ZoneLoadResult?, _ owners: [OwnerName: ZoneSource],
        _ previous: ZoneSelection?,
        _ view: DNSView
    ) -> String {
        if let zone = zones[source] {
            guard case .success(let new) = result?.zone, new.served === zone.served else {
                return "still serving the previous version of the zone"
            }
            return "serving the zone anyway"
        }
        guard let apex = result?.apex, owners[apex] == nil else { return "the file is not loaded" }
        if placeholders[apex] == nil { placeholders[apex] = previous?.placeholders[apex] ?? view.prepareUnknown(apex) }
        return "the file is not loaded, so queries for \(apex) get SERVFAIL"
    }

    /// All zones to publish to the view, in a stable order.
    var served: [ServedZone] {
        zones.sorted { $0.key < $1.key }.map(\.value.served) + placeholders.sorted { $0.key < $1.key }.map(\.value)
    }
}
