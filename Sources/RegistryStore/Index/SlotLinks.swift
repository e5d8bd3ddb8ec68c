/// The head and tail of a linked list of slots. The links are stored in `SlotLinks`.
struct SlotList {
    fileprivate(set) var first = SlotLinks.none
    fileprivate(set) var last = SlotLinks.none

    var isEmpty: Bool { first == SlotLinks.none }
}

/// The links of doubly linked lists of slots, stored in two columns at eight bytes per slot. A slot is in at most one
/// list and can be removed in O(1).
struct SlotLinks {
    /// The null link.
    static let none = UInt32.max

    private var next = Column<UInt32>()
    private var previous = Column<UInt32>()

    var count: Int { next.count }

    /// Adds a slot that is not in any list.
    mutating func grow() {
        next.append(Self.none)
        previous.append(Self.none)
    }

    /// The slot after this one in its list, or `none`.
    func following(_ slot: UInt32) -> UInt32 { next[Int(slot)] }

    mutating func append(_ slot: UInt32, to list: inout SlotList) {
        next[Int(slot)] = Self.none
        previous[Int(slot)] = list.last
        if list.last == Self.none { list.first = slot } else { next[Int(list.last)] = slot }
        list.last = slot
    }

    /// Removes a slot from `list`, which must contain it.
    mutating func remove(_ slot: UInt32, from list: inout SlotList) {
        let after = next[Int(slot)]
        let before = previous[Int(slot)]
        if after == Self.none { list.last = before } else { previous[Int(after)] = before }
        if before == Self.none { list.first = after } else { next[Int(before)] = after }
    }

    /// Removes and returns the first slot of a list, or nil if it is empty.
    mutating func popFirst(_ list: inout SlotList) -> UInt32? {
        let slot = list.first
        guard slot != Self.none else { return nil }
        remove(slot, from: &list)
        return slot
    }
}
