/// Formats numbers for display.
package enum NumberFormat {
    /// Formats a number with two decimals. Returns nil if it is NaN or outside `0...1e9`.
    static func hundredths(_ number: Double) -> String? {
        guard (0...1e9).contains(number) else { return nil }
        let hundredths = Int(number * 100 + 0.5)
        let rest = hundredths % 100
        return "\(hundredths / 100).\(rest < 10 ? "0" : "")\(rest)"
    }

    /// Rounds to about three digits and at most three decimals, without trailing zeros: 1234, 12.3, 1.23, 0.012.
    package static func rounded(_ number: Double) -> String? {
        guard (0...1e15).contains(number) else { return nil }
        let scale: Int64 = number >= 100 ? 1 : number >= 10 ? 10 : number >= 1 ? 100 : 1000
        let scaled = Int64(number * Double(scale) + 0.5)
        if scaled == 0, number > 0 { return "<0.001" }
        // Adding `scale` and dropping the leading 1 preserves the fraction's leading zeros.
        var decimals = String(scaled % scale + scale).dropFirst()
        while decimals.last == "0" { decimals.removeLast() }
        return "\(scaled / scale)" + (decimals.isEmpty ? "" : ".\(decimals)")
    }
}
