/// A point in time as UTC date components, for formatting timestamps in API responses.
package struct CivilTime: Equatable, Sendable {
    package let year: Int
    /// 1 to 12.
    package let month: Int
    /// 1 to 31.
    package let day: Int
    package let hour: Int
    package let minute: Int
    package let second: Int
    package let millisecond: Int
    /// 0 is Sunday.
    package let weekday: Int

    /// - Parameter unixMilliseconds: Milliseconds since 1970, clamped to the years 1970 to 9999.
    package init(unixMilliseconds: Int64) {
        let clamped = min(max(unixMilliseconds, 0), 253_402_300_799_999)
        let days = Int(clamped / 86_400_000)
        let rest = Int(clamped % 86_400_000)
        let date = CivilDate(daysSince1970: days)
        (year, month, day) = (date.year, date.month, date.day)
        hour = rest / 3_600_000
        minute = rest / 60_000 % 60
        second = rest / 1000 % 60
        millisecond = rest % 1000
        // 1970-01-01 was a Thursday.
        weekday = (days + 4) % 7
    }

    /// The time in RFC 3339 format without trailing zeros in the fraction, as Go writes it: `2026-01-02T03:04:05.06Z`.
    package var rfc3339: String {
        var text: [UInt8] = []
        text.reserveCapacity(24)
        func append(_ number: Int, then mark: Unicode.Scalar? = nil) {
            text.append(UInt8(ascii: "0") + UInt8(number / 10))
            text.append(UInt8(ascii: "0") + UInt8(number % 10))
            if let mark { text.append(UInt8(ascii: mark)) }
        }
        append(year / 100)
        append(year % 100, then: "-")
        append(month, then: "-")
        append(day, then: "T")
        append(hour, then: ":")
        append(minute, then: ":")
        append(second, then: millisecond > 0 ? "." : nil)
        if millisecond > 0 {
            append(millisecond / 10)
            text.append(UInt8(ascii: "0") + UInt8(millisecond % 10))
            while text.last == UInt8(ascii: "0") { text.removeLast() }
        }
        text.append(UInt8(ascii: "Z"))
        return String(decoding: text, as: UTF8.self)
    }

    /// Parses an RFC 3339 time with any UTC offset into milliseconds since 1970, truncating finer digits. Returns nil
    /// if the text is malformed.
    package static func unixMilliseconds(rfc3339 text: String) -> Int64? {
        let bytes = Array(text.utf8)
        func number(_ position: Range<Int>) -> Int64? {
            guard position.upperBound <= bytes.count, bytes[position].allSatisfy({ (0x30...0x39).contains($0) }) else {
                return nil
            }
            return bytes[position].reduce(0) { $0 * 10 + Int64($1 - 0x30) }
        }
        func has(_ mark: Character, at position: Int) -> Bool {
            position < bytes.count && bytes[position] == mark.asciiValue
        }
        guard let year = number(0..<4), has("-", at: 4), let month = number(5..<7), (1...12).contains(month),
            has("-", at: 7), let day = number(8..<10), (1...31).contains(day), has("T", at: 10) || has("t", at: 10),
            let hour = number(11..<13), has(":", at: 13), let minute = number(14..<16), has(":", at: 16),
            let second = number(17..<19), hour < 24, minute < 60, second <= 60
        else { return nil }
        let fraction = has(".", at: 19) ? bytes[20...].prefix { (0x30...0x39).contains($0) } : []
        let thousandths = (0..<3).reduce(0 as Int64) { sum, position in
            sum * 10 + (position < fraction.count ? Int64(fraction[fraction.startIndex + position] - 0x30) : 0)
        }
        let zone = fraction.isEmpty ? 19 : 20 + fraction.count
        var offset: Int64 = 0
        if !(has("Z", at: zone) || has("z", at: zone)) || bytes.count != zone + 1 {
            guard has("+", at: zone) || has("-", at: zone), let hours = number(zone + 1..<zone + 3),
                has(":", at: zone + 3), let minutes = number(zone + 4..<zone + 6), bytes.count == zone + 6
            else { return nil }
            offset = (hours * 60 + minutes) * (has("-", at: zone) ? -1 : 1)
        }
        let days = Int64(CivilDate(year: Int(year), month: Int(month), day: Int(day)).daysSince1970)
        return (((days * 24 + hour) * 60 + minute - offset) * 60 + second) * 1000 + thousandths
    }

    /// The time as the value of an HTTP `Date` header (RFC 9110 §5.6.7, IMF-fixdate).
    package var httpDate: String {
        let weekdays = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        return "\(weekdays[weekday]), \(twoDigits(day)) \(months[month - 1]) \(year) "
            + "\(twoDigits(hour)):\(twoDigits(minute)):\(twoDigits(second)) GMT"
    }

    private func twoDigits(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
}
