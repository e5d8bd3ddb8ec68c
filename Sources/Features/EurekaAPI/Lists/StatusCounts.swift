import APISupport
import RegistryStore

/// The number of instances with each status that Netflix clients know.
struct StatusCounts: InstanceIndex {
    /// In the order of `EurekaInstance.statuses`.
    private var counts: [Int] = EurekaInstance.statuses.map { _ in 0 }

    init(_ entries: some Sequence<Entry> = []) { for entry in entries { add(entry) } }

    var bytes: Int { 0 }

    mutating func add(_ entry: Entry) { counts[Self.offset(of: entry)] += 1 }
    mutating func remove(_ entry: Entry) { counts[Self.offset(of: entry)] -= 1 }

    private static func offset(of entry: Entry) -> Int {
        EurekaInstance.statuses.firstIndex(of: EurekaInstance.normalized(status: entry.status)) ?? 0
    }

    /// Eureka's hash code of a list, such as `DOWN_1_UP_2_`.
    var hash: String { Self.hash(zip(EurekaInstance.statuses, counts).lazy.filter { $1 > 0 }.map { ($0, $1) }) }

    /// - Parameter counts: The number of instances per status.
    static func hash(_ counts: some Sequence<(key: String, value: Int)>) -> String {
        counts.sorted { $0.key < $1.key }.map { "\($0.key)_\($0.value)_" }.joined()
    }
}
