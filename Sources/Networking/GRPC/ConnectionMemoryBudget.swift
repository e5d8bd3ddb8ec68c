import Basics

/// Tracks one connection's share of the server-wide memory budget.
///
/// The first `ownBytes` are not charged to the shared budget, so small requests are always served and touch no shared
/// counter. The connection limit caps that memory. Anything more is reserved in chunks.
struct ConnectionMemoryBudget {
    static let ownBytes = 32_768
    private static let chunk = 16_384
    private static let slack = 4 * chunk

    private let shared: MemoryBudget
    private let bound: Int
    private var reserved = 0
    private(set) var count = 0

    /// - Parameter bound: The maximum number of bytes for this connection.
    init(shared: MemoryBudget, bound: Int) {
        self.shared = shared
        self.bound = bound
    }

    /// Reserves more bytes. Returns false and changes nothing if that would exceed the connection's limit or the shared
    /// one.
    mutating func hold(_ bytes: Int) -> Bool {
        guard count + bytes <= bound else { return false }
        let missing = count + bytes - Self.ownBytes - reserved
        if missing > 0 {
            let taken = (missing + Self.chunk - 1) / Self.chunk * Self.chunk
            guard shared.reserve(taken) else { return false }
            reserved += taken
        }
        count += bytes
        return true
    }

    mutating func letGo(_ bytes: Int) {
        count -= bytes
        let spare = reserved - max(0, count - Self.ownBytes)
        guard spare > Self.slack else { return }
        shared.release(spare - Self.chunk)
        reserved -= spare - Self.chunk
    }

    mutating func releaseAll() {
        shared.release(reserved)
        reserved = 0
        count = 0
    }
}
