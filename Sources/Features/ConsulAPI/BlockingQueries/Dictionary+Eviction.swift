extension Dictionary {
    /// Removes the elements whose index is at most the median, and returns the median. Nil if there are no elements.
    ///
    /// It retains the storage. `filter` would build a smaller table beside it, which would then have to grow again.
    @discardableResult
    mutating func removeOlderHalf(by index: (Value) -> Int64) -> Int64? {
        guard !isEmpty else { return nil }
        var indexes = values.map(index)
        indexes.sort()
        let median = indexes[indexes.count / 2]
        for key in compactMap({ index($0.value) <= median ? $0.key : nil }) { removeValue(forKey: key) }
        return median
    }
}
