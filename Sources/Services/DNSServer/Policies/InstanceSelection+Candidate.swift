package import RegistryStore

extension InstanceSelection {
    /// What the selection needs to know about an instance.
    package struct Candidate: Hashable, Sendable {
        /// Nil for a registration without a host, which does not compete with the others.
        var priority: Int?
        package var condition: InstanceCondition = .healthy
        package var locality: Locality?
        /// Nil for a host name, which counts for both families.
        var family: Family?
        /// False for a weight of 0.
        var hasWeight: Bool = true
        /// False if it has no record of the queried type, such as a host name that does not resolve.
        var hasRecords: Bool = true
        /// The number of instances that it stands for.
        var count: Int = 1

        /// Nil if the instance cannot decide a choice.
        var rank: Rank? { condition == .absent ? nil : priority.map { Rank(condition: condition, priority: $0) } }
    }

    /// Failover selects the priority of the instance with the lowest rank.
    struct Rank: Comparable, Sendable {
        let condition: InstanceCondition
        let priority: Int

        static func < (a: Rank, b: Rank) -> Bool { (a.condition, a.priority) < (b.condition, b.priority) }
    }

    package enum Family: String, CaseIterable, Sendable {
        case ipv4 = "IPv4"
        case ipv6 = "IPv6"
    }
}

extension InstanceSelection.Candidate {
    /// - Parameter localities: Nil leaves the locality out, which is cheaper.
    package init(
        _ registration: Registration, _ condition: InstanceCondition, _ defaults: RecordDefaults,
        in localities: LocalityMap? = nil
    ) {
        self.init(
            priority: registration.host == .none ? nil : defaults.priority(of: registration), condition: condition,
            locality: localities?.locality(of: registration), family: registration.family,
            hasWeight: localities == nil || registration.srvWeight != 0)
    }

    private struct Endpoint: Hashable {
        let host: ServiceHost
        let port: Int
        /// Nil for an endpoint that resolves.
        var candidate: InstanceSelection.Candidate?
    }

    /// Returns the candidates for instances that do not resolve. An endpoint that is back under another ID is not
    /// missing, and one that is missing counts once in each locality and priority.
    static func absent(
        _ instances: [Registration], beside resolving: some Sequence<Registration>, _ configuration: ViewConfiguration
    ) -> [Self] {
        guard !instances.isEmpty else { return [] }
        var endpoints: Set<Endpoint> = Set(resolving.map { Endpoint(host: $0.host, port: $0.port) })
        return instances.compactMap { instance in
            var endpoint = Endpoint(host: instance.host, port: instance.port)
            guard !endpoints.contains(endpoint) else { return nil }
            endpoint.candidate = Self(instance, .absent, configuration.defaults, in: configuration.localities)
            return endpoints.insert(endpoint).inserted ? endpoint.candidate : nil
        }
    }
}

extension Registration {
    var family: InstanceSelection.Family? {
        switch host {
        case .ipv4: .ipv4
        case .ipv6: .ipv6
        case .name, .none: nil
        }
    }
}
