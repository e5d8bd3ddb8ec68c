/// Parses and formats durations in Go syntax: `30s`, `1m30s`, `500ms`, `2h`, `1.5h`.
package enum DurationText {
    private static let units: [(name: String, nanoseconds: Int64)] = [
        ("ns", 1), ("us", 1_000), ("µs", 1_000), ("ms", 1_000_000), ("s", 1_000_000_000),
        ("m", 60_000_000_000), ("h", 3_600_000_000_000),
    ]

    /// Returns the duration, or nil if the text is malformed, negative or longer than 292 years.
    package static func parse(_ text: String) -> Duration? {
        if text == "0" { return .zero }
        var rest = Substring(text)
        var total: Int64 = 0
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let number = rest.prefix { $0.isASCII && $0.isNumber || $0 == "." }
            rest = rest.dropFirst(number.count)
            let name = rest.prefix { !($0.isASCII && $0.isNumber) && $0 != "." }
            rest = rest.dropFirst(name.count)
            guard let unit = units.first(where: { $0.name == name }),
                let part = nanoseconds(number, unit: unit.nanoseconds)
            else { return nil }
            let (sum, overflow) = total.addingReportingOverflow(part)
            guard !overflow else { return nil }
            total = sum
        }
        return .nanoseconds(total)
    }

    /// Returns the whole seconds of a duration, which may also be a number of days such as `30d`.
    package static func seconds(orDays text: String) -> Int64? {
        let days: UInt16? = text.hasSuffix("d") ? UInt16(text.dropLast()) : nil
        return days.map { Int64($0) * 86_400 } ?? parse(text)?.components.seconds
    }

    /// Returns the shortest Go representation of a duration.
    package static func format(_ duration: Duration) -> String {
        var left = nanoseconds(of: duration)
        if left == 0 { return "0s" }
        var text = ""
        for (name, size) in units.reversed() where name != "µs" && left >= size {
            text += "\(left / size)\(name)"
            left %= size
        }
        return text
    }

    /// The same without fractions of a millisecond, for a computed duration.
    package static func formatRounded(_ duration: Duration) -> String {
        format(.milliseconds(nanoseconds(of: duration) / 1_000_000))
    }

    /// Returns the duration in whole nanoseconds, clamped to `Int64.max`.
    private static func nanoseconds(of duration: Duration) -> Int64 {
        let (seconds, attoseconds) = duration.components
        let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        guard !overflow else { return .max }
        let (sum, tooLarge) = product.addingReportingOverflow(attoseconds / 1_000_000_000)
        return tooLarge ? .max : sum
    }

    private static func nanoseconds(_ number: Substring, unit: Int64) -> Int64? {
        let parts = number.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard let whole = parts.first, parts.count == 1 || !(whole.isEmpty && parts[1].isEmpty) else { return nil }
        guard parts.count == 2 || !whole.isEmpty, let units = whole.isEmpty ? 0 : Int64(whole) else { return nil }
        let (product, overflow) = units.multipliedReportingOverflow(by: unit)
        guard !overflow else { return nil }
        guard parts.count == 2, !parts[1].isEmpty else { return product }
        // Only the first nine fractional digits are used, which keeps `fraction` and `scale` well within 64 bits.
        let digits = parts[1].prefix(9)
        guard parts[1].allSatisfy({ $0.isASCII && $0.isNumber }), let fraction = Int64(digits) else { return nil }
        var scale: Int64 = 1
        for _ in digits { scale *= 10 }
        // `fraction` < 10^9 and `unit` < 4 * 10^12: the product needs 128 bits.
        let (high, low) = fraction.multipliedFullWidth(by: unit)
        let part = scale.dividingFullWidth((high, low)).quotient
        let (sum, tooLarge) = product.addingReportingOverflow(part)
        return tooLarge ? nil : sum
    }
}
