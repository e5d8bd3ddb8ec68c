extension Sequence where Element: Hashable & Sendable {
    /// Runs `operation` for all distinct elements concurrently.
    func concurrently<Value: Sendable>(_ operation: @escaping @Sendable (Element) async -> Value) async -> [Element:
        Value]
    {
        await withTaskGroup(of: (Element, Value).self) { group in
            for element in Set(self) { group.addTask { (element, await operation(element)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }
}
