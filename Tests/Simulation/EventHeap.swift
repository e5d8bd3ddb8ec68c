/// A priority queue of events ordered by time, then by insertion order.
struct EventHeap<Event> {
    private struct Entry {
        let time: Int64
        let order: UInt64
        let event: Event

        func comes(before other: Entry) -> Bool { time == other.time ? order < other.order : time < other.time }
    }

    private var entries: [Entry] = []
    private var nextOrder: UInt64 = 0

    var nextTime: Int64? { entries.first?.time }

    mutating func insert(_ event: Event, at time: Int64) {
        nextOrder += 1
        entries.append(Entry(time: time, order: nextOrder, event: event))
        var position = entries.count - 1
        while position > 0, entries[position].comes(before: entries[(position - 1) / 2]) {
            entries.swapAt(position, (position - 1) / 2)
            position = (position - 1) / 2
        }
    }

    mutating func removeFirst() -> (time: Int64, event: Event)? {
        guard let first = entries.first else { return nil }
        let last = entries.removeLast()
        guard !entries.isEmpty else { return (first.time, first.event) }
        entries[0] = last
        var offset = 0
        while true {
            let left = offset * 2 + 1
            guard left < entries.count else { break }
            let right = left + 1
            let child = right < entries.count && entries[right].comes(before: entries[left]) ? right : left
            guard entries[child].comes(before: entries[offset]) else { break }
            entries.swapAt(offset, child)
            offset = child
        }
        return (first.time, first.event)
    }
}
