import RegistryStore

extension InstanceSelection {
    /// The instances of an area that have the selected priority and the queried family.
    package struct Census: Sendable {
        /// Those in the deciding condition, which is normally `healthy`.
        package fileprivate(set) var eligible: Int = 0
        /// Those in any condition.
        package fileprivate(set) var total: Int = 0
        /// Those that are in neither count, because their weight is 0 while others of their priority have one.
        package fileprivate(set) var weightless: Int = 0
        /// The instances in the deciding condition that may be in the area, but lack the locality to show it.
        package fileprivate(set) var unlocated: Int = 0
        /// Whether an eligible one has records.
        package fileprivate(set) var hasRecords: Bool = false
    }

    /// The census of each area, for each family and for both together.
    struct AreaCounts: Sendable {
        private var areas: [Area: ByFamily<Census>] = [:]
        /// The instances without a zone, by region. Those without a locality have the region nil.
        private var zoneless: [String?: ByFamily<Census>] = [:]
        private(set) var families: Set<Family> = []

        /// - Parameters:
        ///   - condition: The deciding condition.
        ///   - priority: The only priority that counts, or nil for all.
        init(_ candidates: [Candidate], condition: InstanceCondition, priority: Int?) {
            let weighted: [Int?: ByFamily<Bool>] = Self.weightedPriorities(candidates, condition: condition)
            for candidate in candidates where candidate.priority != nil {
                if let family = candidate.family { families.insert(family) }
                let isCounted: Bool = priority == nil || candidate.priority == priority
                let isEligible: Bool = candidate.rank?.condition == condition
                let isOutweighed: ByFamily<Bool>? = candidate.hasWeight ? nil : weighted[candidate.priority]
                func count(in censuses: inout ByFamily<Census>) {
                    guard isCounted else { return }
                    censuses.update(for: candidate.family) { census, family in
                        guard isOutweighed?[family] != true else { return census.weightless += candidate.count }
                        census.total += candidate.count
                        if isEligible { census.eligible += candidate.count }
                        if isEligible, candidate.hasRecords { census.hasRecords = true }
                    }
                }
                for area in Area.around(candidate.locality) { count(in: &areas[area, default: ByFamily(Census())]) }
                if candidate.locality?.zone.isEmpty != false {
                    count(in: &zoneless[candidate.locality?.region, default: ByFamily(Census())])
                }
            }
        }

        /// Returns the priorities in which a deciding instance has a weight. Empty unless some weight is 0.
        private static func weightedPriorities(
            _ candidates: [Candidate], condition: InstanceCondition
        ) -> [Int?: ByFamily<Bool>] {
            guard !candidates.allSatisfy(\.hasWeight) else { return [:] }
            var found: [Int?: ByFamily<Bool>] = [:]
            for candidate in candidates
            where candidate.rank?.condition == condition && candidate.hasWeight && candidate.hasRecords {
                found[candidate.priority, default: ByFamily(false)].update(for: candidate.family) { isSet, _ in
                    isSet = true
                }
            }
            return found
        }

        func census(of area: Area, family: Family?) -> Census {
            var census: Census = areas[area]?[family] ?? Census()
            census.unlocated = zoneless[nil]?[family].eligible ?? 0
            if case .zone(let zone) = area { census.unlocated += zoneless[zone.region]?[family].eligible ?? 0 }
            return census
        }

        var zones: [Locality] { areas.keys.compactMap { if case .zone(let locality) = $0 { locality } else { nil } } }
    }

    /// A value for the clients of each family, and one for clients that use both.
    private struct ByFamily<Value: Sendable>: Sendable {
        private var both: Value
        private var ipv4: Value
        private var ipv6: Value

        init(_ value: Value) {
            both = value
            ipv4 = value
            ipv6 = value
        }

        subscript(family: Family?) -> Value { family == nil ? both : family == .ipv4 ? ipv4 : ipv6 }

        /// Changes the values for the clients that can use an instance of a family.
        mutating func update(for family: Family?, _ change: (inout Value, Family?) -> Void) {
            change(&both, nil)
            if family != .ipv6 { change(&ipv4, .ipv4) }
            if family != .ipv4 { change(&ipv6, .ipv6) }
        }
    }
}
