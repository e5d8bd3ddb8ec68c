import APISupport
import Basics
import HTTPServer
import RegistryStore

/// The summaries of a namespace's services. Only a service that has changed is read again.
struct ServiceIndex: InstanceIndex {
    /// In byte order of their names.
    private var summaries: [ServiceSummary] = []
    /// The same in the list's default order.
    private(set) var ranked: [ServiceSummary] = []
    private(set) var totals = ServiceTotals()
    /// The number of services that have each label.
    private var statuses: [String: Int] = [:]
    private var sources: [String: Int] = [:]
    private var tags: [String: Int] = [:]
    private var summaryBytes: Int = 0
    /// The names are bytes, because a set of `String` would merge canonically equivalent names.
    private var changed: Set<[UInt8]> = []
    private var namespace: Namespace = .default
    private let registry: Registry

    init(_ registry: Registry) { self.registry = registry }

    /// A service that has yet to be read counts as a small one, so that a build ends early if it cannot fit.
    var bytes: Int { summaryBytes + 384 * changed.count + 48 * (statuses.count + sources.count + tags.count) }

    mutating func add(_ entry: Entry) {
        namespace = entry.namespace
        changed.insert(Array((entry.indexedService ?? "").utf8))
    }

    mutating func remove(_ entry: Entry) { add(entry) }

    mutating func finishChanges() {
        for bytes in exchange(&changed, with: []).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let name: String = String(decoding: bytes, as: UTF8.self)
            let offset: Int = summaries.prefixCount { $0.name.utf8.lexicographicallyPrecedes(bytes) }
            if offset < summaries.count, summaries[offset].name.isExactly(name) {
                let old: ServiceSummary = summaries.remove(at: offset)
                ranked.remove(at: ranked.prefixCount { $0.precedes(old) })
                count(old, sign: -1)
            }
            let instances: [Entry] = registry.instances(namespace: namespace, service: name)
            guard !instances.isEmpty else { continue }
            let new = ServiceSummary(namespace, name, instances[...])
            summaries.insert(new, at: offset)
            ranked.insert(new, at: ranked.prefixCount { $0.precedes(new) })
            count(new, sign: 1)
        }
    }

    /// The labels that a list without a filter offers. Where there are too many, those of the first services win.
    var labels: ServiceSummary.Labels {
        func first(_ counts: [String: Int], _ field: KeyPath<ServiceSummary.Labels, [String]>) -> [String] {
            guard counts.count > FilterChoices.limit else { return Array(counts.keys) }
            var seen: Set<String> = []
            var found: [String] = []
            for summary in summaries {
                found += summary.labels[keyPath: field].filter { seen.insert($0).inserted }
                if found.count >= FilterChoices.limit { break }
            }
            return found
        }
        return .init(
            statuses: first(statuses, \.statuses), sources: first(sources, \.sources), tags: first(tags, \.tags))
    }

    private mutating func count(_ summary: ServiceSummary, sign: Int) {
        summaryBytes += sign * summary.bytes
        totals.add(ServiceTotals(summary.health), sign: sign)
        for status in summary.labels.statuses { statuses.add(sign, to: status) }
        for source in summary.labels.sources { sources.add(sign, to: source) }
        for tag in summary.labels.tags { tags.add(sign, to: tag) }
    }
}

extension ServiceSummary {
    /// The order of `ServiceList.rows` by health.
    fileprivate func precedes(_ other: ServiceSummary) -> Bool {
        let (own, others) = (
            (health.level.rawValue, name.caseFolded), (other.health.level.rawValue, other.name.caseFolded)
        )
        return own == others ? name.utf8.lexicographicallyPrecedes(other.name.utf8) : own < others
    }
}

extension [ServiceSummary] {
    /// Returns the length of the prefix for which `isBefore` is true. It must be false for all other elements.
    fileprivate func prefixCount(_ isBefore: (ServiceSummary) -> Bool) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
