/// Divides a limit among tenants by max-min fairness.
package enum FairShares {
    /// Returns how much of each demand is granted. All get an equal share, and what some do not need goes to the rest.
    package static func divide(_ limit: Int, among demands: [Int]) -> [Int] {
        var shares: [Int] = demands
        var remaining: Int = limit
        for (rank, index) in demands.indices.sorted(by: { demands[$0] < demands[$1] }).enumerated() {
            let tenants: Int = demands.count - rank
            shares[index] = min(demands[index], (remaining + tenants - 1) / tenants)
            remaining -= shares[index]
        }
        return shares
    }
}
