import Synchronization

/// The keys that another node is about to write. The follower reads them at every tick, instead of at the next scan.
final class ExpectedKeys: Sendable {
    static let maxKeys: Int = 120

    /// The monotonic time until which each key is read.
    private let deadlines: Mutex<[[UInt8]: Int64]> = Mutex([:])

    /// Returns false if there is no room for the key.
    func insert(_ key: [UInt8], until deadline: Int64) -> Bool {
        deadlines.withLock { deadlines in
            guard deadlines.count < Self.maxKeys || deadlines[key] != nil else { return false }
            deadlines[key] = deadline
            return true
        }
    }

    /// Removes the keys whose time has passed, and returns the others.
    func current(at now: Int64) -> [[UInt8]] {
        deadlines.withLock { deadlines in
            deadlines = deadlines.filter { $0.value > now }
            return Array(deadlines.keys)
        }
    }
}
