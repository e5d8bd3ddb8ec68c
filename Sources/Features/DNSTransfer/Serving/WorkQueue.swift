import Dispatch

/// A serial queue for CPU-bound work, which would otherwise hold up the tasks on the cooperative pool.
struct WorkQueue: Sendable {
    /// Encodes the messages of all transfers, which therefore use at most one core.
    static let encoding = WorkQueue(queue: DispatchQueue(label: "dns-transfer"))
    /// Compares versions. It is separate, so that SOA queries do not wait behind transfers.
    static let versions = WorkQueue(queue: DispatchQueue(label: "dns-journal"))

    private let queue: DispatchQueue

    func run<Result: Sendable>(_ work: @escaping @Sendable () -> Result) async -> Result {
        await withCheckedContinuation { continuation in queue.async { continuation.resume(returning: work()) } }
    }
}
