import APISupport
import RegistryStore

/// Finds the services that have a VIP address of either kind, at a cost that does not depend on their size.
struct VIPHolders: InstanceIndex {
    /// A service, and its origin if that is Eureka, whose names a scope also matches in lower case.
    struct Holder: Hashable, Sendable {
        let service: String
        let origin: String?
    }

    /// The instances of one holder that have an address.
    private struct Count {
        let service: String
        var instances: Int32
        let isEureka: Bool

        var holder: Holder { Holder(service: service, origin: isEureka ? EurekaInstance.origin : nil) }
    }

    /// The sizes of an item in each table. Every service has one, and the index must fit beside a full registry.
    private static let (firstBytes, sharedBytes): (Int, Int) = (64, 256)

    /// Both tables are keyed by the 64-bit hash of the address in upper case. Most addresses have one holder.
    private var first: [Int: Count] = [:]
    /// The number of instances of the further holders.
    private var shared: [Int: [Holder: Int32]] = [:]
    private var sharedCount: Int = 0

    var bytes: Int { first.count * Self.firstBytes + sharedCount * Self.sharedBytes }

    /// Returns the holders of an address, sorted by name.
    func holders(of address: String) -> [Holder] {
        let hash: Int = address.uppercased().hashValue
        let holders: [Holder] = first[hash].map { [$0.holder] } ?? []
        return (holders + (shared[hash] ?? [:]).keys).sorted { $0.service < $1.service }
    }

    mutating func add(_ entry: Entry) { count(entry, by: 1) }
    mutating func remove(_ entry: Entry) { count(entry, by: -1) }

    private mutating func count(_ entry: Entry, by change: Int32) {
        guard let view = EurekaView(entry) else { return }
        let empty = Count(
            service: view.service, instances: 0, isEureka: entry.instance?.origin == EurekaInstance.origin)
        let holder: Holder = empty.holder
        for hash in view.uppercaseVIPs.map(\.hashValue) {
            let before: Int32 = shared[hash]?[holder] ?? 0
            if before == 0, case var count = first[hash] ?? empty, count.holder == holder {
                count.instances += change
                first[hash] = count.instances > 0 ? count : nil
                continue
            }
            let after: Int32 = before + change
            shared[hash, default: [:]][holder] = after > 0 ? after : nil
            if shared[hash]?.isEmpty == true { shared[hash] = nil }
            if (before > 0) != (after > 0) { sharedCount += Int(change) }
        }
    }
}

extension EurekaView {
    /// The instance's VIP addresses of both kinds.
    var uppercaseVIPs: Set<String> { Set((vips(isSecure: false) + vips(isSecure: true)).map { $0.uppercased() }) }
}
