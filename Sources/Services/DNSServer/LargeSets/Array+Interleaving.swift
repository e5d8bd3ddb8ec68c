extension Array {
    /// Returns the elements in an order in which neighbors come from distant parts of the array. Applied to the members
    /// of consecutive groups, it gives each group its share of any run of records, such as a truncated response.
    func interleaved() -> [Element] {
        guard count > 2 else { return self }
        // Steps of the golden ratio spread most evenly. One without a common divisor visits every index.
        var step = Int((Double(count) * 0.618034).rounded())
        while !Self.areCoprime(step, count) { step += 1 }
        var index: Int = 0
        return indices.map { _ in
            index += index + step < count ? step : step - count
            return self[index]
        }
    }

    private static func areCoprime(_ a: Int, _ b: Int) -> Bool { b == 0 ? a == 1 : areCoprime(b, a % b) }
}
