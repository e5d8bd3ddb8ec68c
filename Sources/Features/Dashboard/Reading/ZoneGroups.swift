import DNSServer
import RegistryStore

/// The localities of one service's instances, by which its page groups them.
struct ZoneGroups: Sendable {
    /// By key.
    private var localities: [[UInt8]: Locality] = [:]
    private let selection: InstanceSelection

    /// Returns nil if no instance has a locality.
    init?(_ instances: [Entry], policy: RoutingPolicy?, _ served: ServedNames) {
        let map: LocalityMap = served.localities
        for entry in instances { localities[entry.key] = entry.registration.flatMap(map.locality(of:)) }
        guard !localities.isEmpty else { return nil }
        selection = served.selection(among: instances, policy: policy ?? RoutingPolicy()).selection
    }

    subscript(entry: Entry) -> Locality? { localities[entry.key] }

    /// Sorts instances without a locality last.
    func sortKey(of entry: Entry) -> String { self[entry]?.description ?? "~" }

    /// Says what the clients in a locality get. Nil without prefer-local.
    func summary(of locality: Locality) -> String? {
        guard selection.policy.prefersLocal, !locality.zone.isEmpty else { return nil }
        let census: InstanceSelection.Census = selection.census(of: .zone(locality))
        let count: String =
            census.total == 0 ? "On standby" : "\(grouped(census.eligible)) of \(grouped(census.total)) in service"
        let areas: [(family: String, area: InstanceSelection.Area)] = InstanceSelection.Family.allCases
            .filter(selection.families.contains).map { ($0.rawValue, selection.limited(to: $0).area(for: locality)) }
        let common: InstanceSelection.Area = selection.area(for: locality)
        let choices: [String] =
            areas.allSatisfy { $0.area == common } ? ["\(common)"] : areas.map { "\($0.area) over \($0.family)" }
        let hasExpiries: Bool = census.total + census.weightless > localities.values.count { $0 == locality }
        return "\(count)\(hasExpiries ? ", counting recent expiries" : ""). "
            + "Clients here get the instances of \(choices.joined(separator: " and "))."
    }
}
