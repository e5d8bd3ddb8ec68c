import Basics

/// Tracks one connection's share of the server-wide memory budget.
///
/// The first `guaranteedBytes` are not charged to the shared budget, so small requests are always served and touch no
/// shared counter. The connection limit caps that memory. Anything more is reserved in chunks.
struct ConnectionMemoryBudget {
    static let guaranteedBytes = 32_768
    private static let chunk = 16_384
    /// The unused reservation above which memory is returned to the shared budget.
    private static let slack = 4 * chunk

    private let shared: MemoryBudget
    private let limit: Int
    /// The bytes reserved from the shared budget.
    private var reserved = 0
    /// The bytes that the connection is using.
    private(set) var count = 0

    /// - Parameter limit: The maximum number of bytes for this connection.
    init(shared: MemoryBudget, limit: Int) {
        self.shared = shared
        self.limit = limit
    }

    /// Reserves more bytes. Returns false and changes nothing if that would exceed the connection's limit or the shared
    /// one.
    mutating func reserve(_ bytes: Int) -> Bool {
        guard count + bytes <= limit else { return false }
        let missing = count + bytes - Self.guaranteedBytes - reserved
        if missing > 0 {
            let taken = (missing + Self.chunk - 1) / Self.chunk * Self.chunk
            guard shared.reserve(taken) else { return false }
            reserved += taken
        }
        count += bytes
        return true
    }

    mutating func release(_ bytes: Int) {
        count -= bytes
        let spare = reserved - max(0, count - Self.guaranteedBytes)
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
