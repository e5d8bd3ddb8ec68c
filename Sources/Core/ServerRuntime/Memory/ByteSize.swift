/// Parses and formats memory sizes such as `256MiB`.
package enum ByteSize {
    /// The units in lowercase. Those of Kubernetes (`Mi`) are accepted too. A bare `M` is not, because it is decimal
    /// there but binary in systemd and Docker.
    private static let units: [String: Double] = [
        "": 1, "b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
        "kib": 0x1p10, "mib": 0x1p20, "gib": 0x1p30, "tib": 0x1p40,
        "ki": 0x1p10, "mi": 0x1p20, "gi": 0x1p30, "ti": 0x1p40,
    ]

    /// Returns the number of bytes, or nil unless `text` is a decimal number with an optional unit.
    package static func parse(_ text: String) -> Int? {
        let digits = text.prefix { $0 == "." || $0.isASCII && $0.isNumber }
        let unit = text.dropFirst(digits.count).drop { $0 == " " }.lowercased()
        guard let number = Double(digits), let factor = units[unit] else { return nil }
        return Int(exactly: (number * factor).rounded(.down))
    }

    /// Returns the size in whole MiB, rounded down, such as `230MiB`.
    package static func format(_ bytes: Int) -> String { "\(bytes >> 20)MiB" }
}
