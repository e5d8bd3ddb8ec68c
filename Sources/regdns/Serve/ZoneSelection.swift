import DNSServer
import DNSWire

/// What is served of what the zone files hold. Each zone comes from one file, and a file that cannot be used costs its
/// own zone alone: what it held before is served on; without that the zone is answered SERVFAIL.
struct ZoneSelection: Sendable {
    struct Problem: Hashable, Sendable, CustomStringConvertible {
        let error: UserError
        /// What it means for who asks.
        var effect: String

        var description: String { PlainText.oneLine("\(error.place); \(effect)") }
    }

    private(set) var zones: [ZoneSource: ZoneFile] = [:]
    /// Zones that no usable file has.
    private(set) var unknown: [OwnerName: ServedZone] = [:]
    private(set) var problems: [ZoneSource: Problem] = [:]
    /// Files with names that registrations have, too. That may end without a change of the files.
    private(set) var conflicts: Set<ZoneSource> = []

    /// Nothing.
    init() {}

    /// - Parameters:
    ///   - previous: nil at the start.
    ///   - checksAll: whether zones that are served already are compared with the registrations again.
    init(
        _ readings: [ZoneSource: ZoneReading], after previous: ZoneSelection?, checksAll: Bool, _ view: DNSView
    ) {
        var owners: [OwnerName: ZoneSource] = [:]
        for (source, reading) in Self.inOrder(readings, previous) {
            let old = previous?.zones[source]
            var chosen = old
            switch reading.zone {
            case .failure(let error): problems[source] = Problem(error: error, effect: "")
            case .success(let new):
                if let owner = owners[new.origin] {
                    problems[source] = Problem(error: source.clash(over: new.origin, with: owner), effect: "")
                    break
                }
                let isKnown = new.served === old?.served && previous?.conflicts.contains(source) != true
                guard checksAll || !isKnown, let name = view.conflict(of: new.served) else {
                    chosen = new
                    break
                }
                conflicts.insert(source)
                problems[source] = Problem(error: Self.conflict(source, name), effect: "")
                // At the start nobody knows which came first, and the zone was served if it was the file.
                if previous == nil { chosen = new }
            }
            if let chosen, owners[chosen.origin] == nil {
                zones[source] = chosen
                owners[chosen.origin] = source
            }
        }
        problems = problems.filter { readings[$0.key]?.isGone == false }
        for source in problems.keys.sorted() {
            let effect = effect(of: source, readings[source], owners, previous, view)
            problems[source]?.effect = effect
        }
    }

    /// Who has had a zone goes before who claims it, and whose file is gone comes last.
    private static func inOrder(
        _ readings: [ZoneSource: ZoneReading], _ previous: ZoneSelection?
    ) -> [(source: ZoneSource, reading: ZoneReading)] {
        var ranks: [[(source: ZoneSource, reading: ZoneReading)]] = [[], [], []]
        for source in readings.keys.sorted() {
            guard let reading = readings[source] else { continue }
            var rank = previous?.zones[source] == nil ? 1 : 0
            if case .success(let new) = reading.zone, new.origin != previous?.zones[source]?.origin { rank = 1 }
            ranks[reading.isGone ? 2 : rank].append((source, reading))
        }
        return Array(ranks.joined())
    }

    private static func conflict(_ source: ZoneSource, _ name: OwnerName) -> UserError {
        UserError(
            what: source.file, why: "CNAME \(name) conflicts with a registered instance of the same name",
            remedy: "rename one of them")
    }

    /// Says what a problem leads to, and has a zone that nobody can serve answered SERVFAIL.
    private mutating func effect(
        of source: ZoneSource, _ reading: ZoneReading?, _ owners: [OwnerName: ZoneSource], _ previous: ZoneSelection?,
        _ view: DNSView
    ) -> String {
        if let zone = zones[source] {
            guard case .success(let new) = reading?.zone, new.served === zone.served else {
                return "still serving the previous version of the zone"
            }
            return "serving the zone anyway"
        }
        guard let apex = reading?.apex, owners[apex] == nil else { return "the file is not loaded" }
        if unknown[apex] == nil { unknown[apex] = previous?.unknown[apex] ?? view.prepareUnknown(apex) }
        return "the file is not loaded, so queries for \(apex) get SERVFAIL"
    }

    /// All zones for the view, in an order that does not change.
    var served: [ServedZone] {
        zones.sorted { $0.key < $1.key }.map(\.value.served) + unknown.sorted { $0.key < $1.key }.map(\.value)
    }
}
