import APISupport
import HTTPServer
import RegistryStore

/// The summaries of a namespace's services. Only a service that has changed is read again.
struct ServiceIndex: InstanceIndex {
    /// In byte order of their names.
    private(set) var summaries: [ServiceSummary] = []
    private var summaryBytes: Int = 0
    /// The names are bytes, because a set of `String` would merge canonically equivalent names.
    private var changed: Set<[UInt8]> = []
    private var namespace: Namespace = .default
    private let registry: Registry

    init(_ registry: Registry) { self.registry = registry }

    /// A service that has yet to be read counts as a small one, so that a build ends early if it cannot fit.
    var bytes: Int { summaryBytes + 384 * changed.count }

    mutating func add(_ entry: Entry) {
        namespace = entry.namespace
        changed.insert(Array((entry.indexedService ?? "").utf8))
    }

    mutating func remove(_ entry: Entry) { add(entry) }

    mutating func finishChanges() {
        for bytes in exchange(&changed, with: []).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            let name: String = String(decoding: bytes, as: UTF8.self)
            let offset: Int = offset(of: bytes)
            if offset < summaries.count, summaries[offset].name.isExactly(name) {
                summaryBytes -= summaries.remove(at: offset).bytes
            }
            let instances: [Entry] = registry.instances(namespace: namespace, service: name)
            guard !instances.isEmpty else { continue }
            summaries.insert(ServiceSummary(namespace, name, instances[...]), at: offset)
            summaryBytes += summaries[offset].bytes
        }
    }

    /// Returns the number of summaries that sort before a name.
    private func offset(of name: [UInt8]) -> Int {
        var (low, high): (Int, Int) = (0, summaries.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if summaries[middle].name.utf8.lexicographicallyPrecedes(name) { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
