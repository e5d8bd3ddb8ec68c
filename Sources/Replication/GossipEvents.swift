package import Memberlist

/// A membership event, such as `joined`, `updated`, `left`, `failed` or `conflict`. Notifications that go to the
/// `GossipApplication` are not included.
package typealias GossipEvent = CoreNotification

/// The subscribers to a node's events. A slow subscriber loses the newest events and should read `members` to catch up.
struct EventSubscribers {
    private var readers: [UInt64: AsyncStream<GossipEvent>.Continuation] = [:]
    private var last: UInt64 = 0

    var count: Int { readers.count }

    /// Adds a subscriber and returns its ID.
    mutating func add(_ reader: AsyncStream<GossipEvent>.Continuation) -> UInt64 {
        last += 1
        readers[last] = reader
        return last
    }

    mutating func remove(_ number: UInt64) { readers[number] = nil }

    /// Delivers an event and returns the number of subscribers that dropped it.
    mutating func notify(_ event: GossipEvent) -> Int {
        var lost = 0
        for (number, reader) in readers {
            switch reader.yield(event) {
            case .enqueued: break
            case .dropped: lost += 1
            case .terminated: readers[number] = nil
            @unknown default: break
            }
        }
        return lost
    }

    mutating func finish() {
        for reader in readers.values { reader.finish() }
        readers = [:]
    }
}
