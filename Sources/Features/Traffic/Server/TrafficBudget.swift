import DNSServer

/// Divides `MemoryPlan.trafficBytes`: half for the clients of services, a quarter for the DNS threads, and the rest for
/// the three top lists and the pending HTTP reads.
struct TrafficBudget: Sendable {
    /// The size of a filter's ring for each of its slots.
    private static let ringBytesPerSlot: Int = 32
    /// Under a small limit, a machine with many cores takes the minimum from the plan's reserve, as for the stacks.
    private static let slotCounts: ClosedRange<Int> = 256...16_384

    let callerBytes: Int
    /// For each of the top lists.
    let listBytes: Int
    let pendingReads: Int
    /// For each thread's filter.
    let slotCount: Int

    var ringBytes: Int { slotCount * Self.ringBytesPerSlot }

    /// - Parameter filters: The number of threads and event loops that answer queries.
    init(bytes: Int, filters: Int) {
        callerBytes = bytes / 2
        listBytes = bytes / 16
        pendingReads = max(256, bytes / 16 / ServiceReads.readBytes)
        let slotBytes: Int = LookupFilter.slotBytes + FilterReader.slotBytes + Self.ringBytesPerSlot
        var count: Int = Self.slotCounts.lowerBound
        while count < Self.slotCounts.upperBound, 2 * count * slotBytes * filters <= bytes / 4 { count *= 2 }
        slotCount = count
    }
}
