import Basics

/// Shares a fixed number of slots between groups, such as namespaces, whose items may hold a slot for a long time.
///
/// A group gets another slot only while it holds fewer slots than are free (dynamic thresholds; Choudhury and Hahne,
/// 1998). One group can therefore take half of the slots, two groups a third each, and so on, and the rest stays
/// available to groups that need few. Within a group, the flows take turns (start-time fair queuing).
final class FairQueue<GroupKey: Hashable, Item> {
    /// A source of items within a group, such as one instance.
    final class Flow {
        fileprivate var lastRound = 0
    }

    /// An item that waits for a slot or holds one.
    final class Ticket: HeapElement {
        var heapIndex: Int?
        fileprivate(set) var isRunning = false
        fileprivate let item: Item
        fileprivate let group: Group
        fileprivate let round: Int
        private let sequence: Int

        fileprivate init(_ item: Item, group: Group, round: Int, sequence: Int) {
            self.item = item
            self.group = group
            self.round = round
            self.sequence = sequence
        }

        func precedes(_ other: Ticket) -> Bool { (round, sequence) < (other.round, other.sequence) }
    }

    fileprivate final class Group: HeapElement {
        let key: GroupKey
        var heapIndex: Int?
        var waiting = Heap<Ticket>()
        var runningCount = 0
        /// The round of the item that started last.
        var round: Int
        /// When the group was created or last got a slot. It breaks ties, so that groups take turns.
        var sequence: Int

        init(_ key: GroupKey, sequence: Int) {
            self.key = key
            self.sequence = sequence
            // Rounds advance more slowly than the sequence, so this is not before any round of an earlier group.
            round = sequence
        }

        func precedes(_ other: Group) -> Bool { (runningCount, sequence) < (other.runningCount, other.sequence) }
    }

    let slots: Int
    private(set) var runningCount = 0
    private(set) var waitingCount = 0
    /// The groups that have waiting or running items.
    private var groups: [GroupKey: Group] = [:]
    private var waitingGroups = Heap<Group>()
    private var sequence = 0

    init(slots: Int) { self.slots = max(1, slots) }

    /// Adds an item. The caller must pass the ticket to `release` exactly once.
    func enqueue(_ item: Item, in key: GroupKey, flow: Flow? = nil) -> Ticket {
        sequence += 1
        let group = groups[key] ?? Group(key, sequence: sequence)
        groups[key] = group
        let round = max(group.round, flow?.lastRound ?? 0) + 1
        flow?.lastRound = round
        let ticket = Ticket(item, group: group, round: round, sequence: sequence)
        group.waiting.update(ticket)
        waitingCount += 1
        reposition(group)
        return ticket
    }

    /// Gives a slot to the next item. Returns nil if no waiting item may have one.
    func startNext() -> Item? {
        guard let group = waitingGroups.first, group.runningCount < slots - runningCount,
            let ticket = group.waiting.first
        else { return nil }
        group.waiting.remove(ticket)
        ticket.isRunning = true
        sequence += 1
        (group.round, group.sequence) = (ticket.round, sequence)
        group.runningCount += 1
        runningCount += 1
        waitingCount -= 1
        reposition(group)
        return ticket.item
    }

    /// Frees the item's slot, or removes the item if it is still waiting.
    func release(_ ticket: Ticket) {
        let group = ticket.group
        if ticket.isRunning {
            group.runningCount -= 1
            runningCount -= 1
        } else {
            group.waiting.remove(ticket)
            waitingCount -= 1
        }
        reposition(group)
    }

    private func reposition(_ group: Group) {
        guard group.waiting.isEmpty else { return waitingGroups.update(group) }
        waitingGroups.remove(group)
        if group.runningCount == 0 { groups[group.key] = nil }
    }
}
