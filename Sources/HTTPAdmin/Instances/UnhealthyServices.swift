import APISupport
import RegistryStore

/// The services of a namespace that have instances, but no healthy one.
struct UnhealthyServices: InstanceIndex {
    /// The names are bytes, because a set of `String` would merge canonically equivalent names.
    private(set) var names: Set<[UInt8]> = []
    private var counts: [[UInt8]: (all: Int, healthy: Int)] = [:]
    private(set) var bytes: Int = 0

    mutating func add(_ entry: Entry) { count(entry, sign: 1) }

    mutating func remove(_ entry: Entry) { count(entry, sign: -1) }

    private mutating func count(_ entry: Entry, sign: Int) {
        let name: [UInt8] = Array((entry.indexedService ?? "").utf8)
        let before: (all: Int, healthy: Int) = counts[name] ?? (0, 0)
        let (all, healthy): (Int, Int) = (before.all + sign, before.healthy + (entry.isHealthy ? sign : 0))
        counts[name] = all == 0 ? nil : (all, healthy)
        if all == 0 || before.all == 0 { bytes += sign * (112 + name.count) }
        if all > 0, healthy == 0 { names.insert(name) } else { names.remove(name) }
    }
}
