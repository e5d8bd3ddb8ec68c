extension Array {
    /// Splits the array into parts of at most `size` elements.
    package func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }
}

extension Array where Element: Sendable {
    /// Transforms all elements concurrently, and returns the results in order.
    package func concurrentMap<Value: Sendable>(_ transform: @escaping @Sendable (Element) async -> Value) async
        -> [Value]
    {
        await withTaskGroup(of: (Int, Value).self) { group in
            for (index, element) in enumerated() {
                group.addTask {
                    // Swift 6.3's optimizer can corrupt `index` if the tuple itself contains the `await`.
                    let value: Value = await transform(element)
                    return (index, value)
                }
            }
            var values = [Value?](repeating: nil, count: count)
            for await (index, value) in group { values[index] = .some(value) }
            return values.compactMap(\.self)
        }
    }
}
