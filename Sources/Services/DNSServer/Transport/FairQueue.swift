import DequeModule

/// A queue whose consumer divides its time among the keys that have elements waiting, so that expensive elements of one
/// key cannot starve the others. It schedules as FQ-CoDel does (RFC 8290 §4), by time instead of by bytes.
struct FairQueue<Key: Hashable, Element> {
    private struct Lane {
        var elements: Deque<Element> = []
        let quantum: Int64
        /// The time that is left of its turn. A lane that is in debt skips turns.
        var credit: Int64
    }

    private var lanes: [Key: Lane] = [:]
    /// The lanes that have not had a turn yet, which go before the others.
    private var new: Deque<Key> = []
    private var old: Deque<Key> = []

    /// - Parameters:
    ///   - quantum: The length of the key's turns, in the unit of `charge`. It must be positive.
    ///   - goesFirst: Whether a key that has had nothing waiting gets the next turn.
    mutating func append(_ element: Element, for key: Key, quantum: Int64, goesFirst: Bool) {
        if lanes[key] == nil {
            lanes[key] = Lane(quantum: quantum, credit: quantum)
            if goesFirst { new.append(key) } else { old.append(key) }
        }
        lanes[key]?.elements.append(element)
    }

    /// Removes the element whose turn it is. Call `charge` once it has been processed.
    mutating func popFirst() -> (key: Key, element: Element)? {
        while let key = new.first ?? old.first, let slot = lanes.index(forKey: key) {
            let (credit, quantum): (Int64, Int64) = (lanes.values[slot].credit, lanes.values[slot].quantum)
            if credit > 0, let element = lanes.values[slot].elements.popFirst() { return (key, element) }
            // A new lane stays for one more round, so that its key cannot go first all the time.
            let isNew: Bool = new.popFirst() != nil
            if !isNew { old.removeFirst() }
            if credit > 0, !isNew {
                lanes.remove(at: slot)
            } else {
                lanes.values[slot].credit = min(quantum, credit + quantum)
                old.append(key)
            }
        }
        return nil
    }

    mutating func charge(_ key: Key, time: Int64) { lanes[key]?.credit -= time }

    /// Makes room for an element of `key` by removing the last one of a competing key that has over twice as many.
    mutating func popExcess(for key: Key, competesWith isRival: (Key) -> Bool) -> Element? {
        let own: Int = lanes[key]?.elements.count ?? 0
        let rival: Key? = lanes.first { isRival($0.key) && $0.value.elements.count > 2 * own + 1 }?.key
        return rival.flatMap { lanes[$0]?.elements.popLast() }
    }
}
