/// A key in the service key space whose value neither the DNS server nor the HTTP APIs can use.
package struct SkippedValue: Hashable, Sendable {
    package let namespace: Namespace
    package let key: [UInt8]
    /// A human-readable description of the problem.
    package let reason: String

    package init(namespace: Namespace, key: [UInt8], reason: String) {
        self.namespace = namespace
        self.key = key
        self.reason = reason
    }
}

/// Tracks the values that are currently skipped, up to a per-tenant and an overall limit.
struct SkippedValues {
    private var reasons: [Namespace: [[UInt8]: String]] = [:]
    private(set) var count = 0
    /// The number of values skipped since startup.
    private(set) var total = 0
    private let maxCount: Int
    private let maxPerTenant: Int

    init(limits: RegistryLimits) {
        maxCount = limits.maxSkippedValues
        maxPerTenant = limits.maxSkippedValuesPerTenant
    }

    var isEmpty: Bool { reasons.isEmpty }

    /// Returns the tracked values, sorted by namespace and key.
    ///
    /// - Parameter namespace: The namespace to filter by, or nil for all.
    func all(of namespace: Namespace? = nil) -> [SkippedValue] {
        (namespace.map { [$0] } ?? reasons.keys.sorted()).flatMap { namespace in
            (reasons[namespace] ?? [:]).sorted { ByteOrder.compare($0.key, $1.key) < 0 }
                .map { SkippedValue(namespace: namespace, key: $0.key, reason: $0.value) }
        }
    }

    /// Returns the number of skipped values for the first `limit` namespaces that have any, in namespace order.
    func counts(limit: Int) -> [(namespace: Namespace, count: Int)] {
        reasons.keys.sorted().prefix(limit).map { ($0, reasons[$0]?.count ?? 0) }
    }

    mutating func add(_ value: SkippedValue) {
        total += 1
        let isNew = reasons[value.namespace]?[value.key] == nil
        guard !isNew || (count < maxCount && reasons[value.namespace]?.count ?? 0 < maxPerTenant) else { return }
        if isNew { count += 1 }
        reasons[value.namespace, default: [:]][value.key] = value.reason
    }

    mutating func remove(_ namespace: Namespace, _ key: [UInt8]) {
        guard !reasons.isEmpty, reasons[namespace]?.removeValue(forKey: key) != nil else { return }
        count -= 1
        if reasons[namespace]?.isEmpty == true { reasons[namespace] = nil }
    }
}
