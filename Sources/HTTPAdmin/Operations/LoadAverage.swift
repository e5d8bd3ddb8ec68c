import FoundationEssentials

/// Reads the system load average.
enum LoadAverage {
    /// Returns the 1, 5 and 15 minute averages, or an empty array if they are unavailable.
    static func read() -> [Double] {
        guard let text = try? String(contentsOfFile: "/proc/loadavg", encoding: .utf8) else { return [] }
        return parse(text)
    }

    static func parse(_ text: String) -> [Double] {
        text.split(separator: " ").prefix(3).compactMap { Double($0) }
    }
}
