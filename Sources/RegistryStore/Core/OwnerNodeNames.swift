/// Interns the names of lease owner nodes as two-byte numbers. Number 0 is this node.
struct OwnerNodeNames {
    private(set) var names: [String]
    private var numbers: [ExactName: UInt16] = [:]
    /// The maximum number of distinct names.
    let capacity: Int

    /// A name that is compared byte by byte. `String` would treat canonically equivalent names as equal.
    private struct ExactName: Hashable {
        let name: String

        static func == (a: ExactName, b: ExactName) -> Bool { ByteOrder.same(a.name, b.name) }
        func hash(into hasher: inout Hasher) { hasher.combine(name) }
    }

    /// - Parameter capacity: The maximum number of names, from 2 to 65,536.
    init(node: String, capacity: Int) {
        names = [node]
        numbers = [ExactName(name: node): 0]
        self.capacity = capacity
    }

    /// Returns the number assigned to `name`, or nil if it has none.
    func number(of name: String) -> UInt16? { numbers[ExactName(name: name)] }

    /// Whether a new name would have to reuse another name's number.
    var isFull: Bool { names.count >= capacity }

    /// Assigns a number to a new name.
    ///
    /// If the table is full, reuses the number of a name that no lease refers to. If there is no such name, the new
    /// name shares the last number.
    ///
    /// - Parameter inUse: For each number, whether a lease refers to it. Read only if `isFull`.
    mutating func add(_ name: String, inUse: [Bool]) -> UInt16 {
        if !isFull {
            names.append(name)
            numbers[ExactName(name: name)] = UInt16(names.count - 1)
            return UInt16(names.count - 1)
        }
        let free = names.indices.dropFirst().first { $0 < inUse.count && !inUse[$0] }
        guard let free else { return UInt16(capacity - 1) }
        numbers[ExactName(name: names[free])] = nil
        names[free] = name
        numbers[ExactName(name: name)] = UInt16(free)
        return UInt16(free)
    }
}
