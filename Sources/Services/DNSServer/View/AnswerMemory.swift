import Synchronization

/// Tracks the memory used by cached responses. `ViewTree.makeRoom` enforces the limit.
///
/// The counters are atomic because the responses of a removed zone are freed by whichever thread releases it last.
final class AnswerMemory: Sendable {
    /// The default limit. It fits the responses for a million registrations (46 MiB) and some larger ones.
    static let defaultLimit = 52 << 20

    /// The limit in bytes.
    let limit: Int
    private let used = Atomic<Int>(0)
    private let dropped = Atomic<Int>(0)

    init(limit: Int = defaultLimit) { self.limit = limit }

    /// The bytes used by published responses, including malloc overhead.
    var usedBytes: Int { used.load(ordering: .relaxed) }

    /// The number of evicted responses.
    var droppedCount: Int { dropped.load(ordering: .relaxed) }

    func hasRoom(for answer: AnswerBlock) -> Bool { usedBytes + answer.allocatedBytes <= limit }

    func record(added answer: AnswerBlock) { used.add(answer.allocatedBytes, ordering: .relaxed) }
    func record(removed answer: AnswerBlock) { used.subtract(answer.allocatedBytes, ordering: .relaxed) }
    func record(dropped count: Int) { dropped.add(count, ordering: .relaxed) }
}

/// The clock hand for evicting cached responses. It cycles through the registered names, the dynamic names, and then
/// the names of each zone file.
struct EvictionHand {
    fileprivate var treeIndex: ViewTree.Index = 0
    fileprivate var placeholder = 0
    fileprivate var zone = 0
    /// The stamp of the zone being scanned. If the zone is replaced, the scan restarts at its first name.
    fileprivate var stamp: UInt32 = 0
    fileprivate var offset = 0
}

extension ViewTree {
    /// The maximum number of names scanned to make room for one response.
    static let maxEvictionScan = 1_024

    /// Evicts other responses until `answer` fits. Returns false if the scan limit is reached first; the response is
    /// then not cached, and the next call continues the scan.
    mutating func makeRoom(for answer: AnswerBlock, _ zones: ZoneTable) -> Bool {
        var remaining = Self.maxEvictionScan
        while !retired.answers.hasRoom(for: answer) {
            guard remaining > 0 else { return false }
            remaining -= 1
            dropNext(zones)
        }
        return true
    }

    /// Evicts the responses at the hand and advances it.
    private mutating func dropNext(_ zones: ZoneTable) {
        if hand.treeIndex < slotCount {
            if let name = self[hand.treeIndex].published { drop(name) }
            for name in derivedNodes(hand.treeIndex) { drop(name) }
            hand.treeIndex += 1
        } else if hand.placeholder < dynamic.placeholders.count {
            drop(dynamic.placeholders[hand.placeholder])
            hand.placeholder += 1
        } else if hand.zone < zones.zones.count {
            if hand.stamp != zones.stamp(hand.zone) { (hand.stamp, hand.offset) = (zones.stamp(hand.zone), 0) }
            if let (name, next) = zones.zones[hand.zone]?.names.name(at: hand.offset) {
                drop(name)
                hand.offset = next
            } else {
                (hand.zone, hand.offset) = (hand.zone + 1, 0)
            }
        } else {
            hand = EvictionHand()
        }
    }

    private mutating func drop(_ name: NameNode) {
        retired.answers.record(dropped: name.dropAnswers(&retired, epochs))
    }
}
