import NIOHPACK

extension HPACKHeaders {
    /// Creates headers that are not added to the HPACK dynamic table. Use it for values that vary: the peer chooses
    /// the size of that table, and could otherwise make it grow without limit.
    init(unindexed fields: [(String, String)]) {
        self.init()
        reserveCapacity(fields.count)
        for (name, value) in fields { add(name: name, value: value, indexing: .nonIndexable) }
    }
}
