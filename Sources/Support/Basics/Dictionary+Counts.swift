extension Dictionary where Value == Int {
    /// Changes a count, and removes it when it reaches 0.
    package mutating func add(_ amount: Int, to key: Key) {
        let sum: Int = self[key, default: 0] + amount
        self[key] = sum == 0 ? nil : sum
    }
}
