/// Formats the estimated rate of lookups, for the CLI and the dashboard.
package enum RateText {
    /// Returns a text such as `12/s`, `3/min` or `once`.
    ///
    /// - Parameter lookups: The total number of lookups.
    package static func format(perSecond rate: Double, lookups: Int) -> String {
        guard lookups > 1 else { return "once" }
        guard rate * 60 >= 1, rate < 1e12 else { return "<1/min" }
        guard rate >= 1 else { return "\(Int((rate * 60).rounded()))/min" }
        return rate < 10 ? "\((rate * 10).rounded() / 10)/s" : "\(Int(rate.rounded()))/s"
    }
}
