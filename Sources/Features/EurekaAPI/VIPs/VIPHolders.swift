import APISupport
import RegistryStore

/// Finds the services that have a VIP address of either kind, at a cost that does not depend on their size.
struct VIPHolders: InstanceIndex {
    /// A service, and the API that registered it, which decides whether a scope matches its name in lower case.
    struct Holder: Hashable, Sendable {
        let service: String
        let origin: String?
    }

    /// The number of instances, by address in upper case.
    private var counts: [String: [Holder: Int]] = [:]
    private(set) var bytes: Int = 0

    /// Returns the holders of an address, sorted by name.
    func holders(of address: String) -> [Holder] {
        (counts[address.uppercased()] ?? [:]).keys.sorted { $0.service < $1.service }
    }

    mutating func add(_ entry: Entry) { count(entry, by: 1) }
    mutating func remove(_ entry: Entry) { count(entry, by: -1) }

    private mutating func count(_ entry: Entry, by change: Int) {
        guard let view = EurekaView(entry) else { return }
        let holder = Holder(service: view.service, origin: entry.instance?.origin)
        for address in view.uppercaseVIPs {
            let before: Int = counts[address]?[holder] ?? 0
            let after: Int = before + change
            counts[address, default: [:]][holder] = after > 0 ? after : nil
            if counts[address]?.isEmpty == true { counts[address] = nil }
            if (before > 0) != (after > 0) { bytes += change * (256 + address.utf8.count) }
        }
    }
}

extension EurekaView {
    /// The instance's VIP addresses of both kinds.
    var uppercaseVIPs: Set<String> { Set((vips(isSecure: false) + vips(isSecure: true)).map { $0.uppercased() }) }
}
