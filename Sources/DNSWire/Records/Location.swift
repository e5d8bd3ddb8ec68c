/// The RDATA of a LOC record: version, size, horizontal and vertical precision, latitude, longitude and altitude (RFC
/// 1876 §2).
enum Location {
    /// Thousandths of an arcsecond per unit, for degrees, minutes and thousandths of a second.
    private static let units = [3_600_000, 60_000, 1]
    /// The encoded value of the equator and the prime meridian.
    private static let angleZero = 0x8000_0000
    /// The encoded value of altitude zero. Altitudes are in centimetres from 100 km below the reference spheroid.
    private static let altitudeZero = 10_000_000

    /// Returns the offset after the field. Only version 0 has a known layout, so any data is accepted for other
    /// versions.
    static func end(in message: RawSpan, at: Int, end: Int) -> Int? {
        guard at < end else { return nil }
        return message.octet(at: at) == 0 ? RDATAForm.bounded(at &+ 16, end) : end
    }

    static func text(_ octets: ArraySlice<UInt8>) -> String? {
        guard octets.first == 0, octets.count == 16 else { return nil }
        let numbers = stride(from: octets.startIndex + 4, to: octets.endIndex, by: 4).map {
            Int(RecordTextFormatter.number(octets[$0..<$0 + 4]))
        }
        // A size or precision is a digit (high nibble) times a power of ten (low nibble), in centimetres.
        let sizes = octets.dropFirst().prefix(3).map { size in
            let centimetres = (0..<size & 15).reduce(Int(size >> 4)) { value, _ in value * 10 }
            return centimetres % 100 == 0 ? "\(centimetres / 100)m" : metres(centimetres)
        }
        return ([angle(numbers[0], "N", "S"), angle(numbers[1], "E", "W"), metres(numbers[2] - altitudeZero)] + sizes)
            .joined(separator: " ")
    }

    private static func angle(_ number: Int, _ positive: String, _ negative: String) -> String {
        let value = abs(number - angleZero)
        let thousandths = NumberText.padded(value % 1_000, 3)
        return "\(value / units[0]) \(value / units[1] % 60) \(value / 1_000 % 60).\(thousandths) "
            + (number < angleZero ? negative : positive)
    }

    private static func metres(_ centimetres: Int) -> String {
        let value = abs(centimetres)
        return "\(centimetres < 0 ? "-" : "")\(value / 100).\(NumberText.padded(value % 100, 2))m"
    }

    // MARK: - From text

    /// Encodes an angle from degrees and, optionally, minutes and thousandths of a second. Returns nil if it exceeds
    /// `maxDegrees`.
    static func angle(_ parts: [Int], maxDegrees: Int, isNegative: Bool) -> UInt32? {
        let value = zip(parts, units).reduce(0) { $0 + $1.0 * $1.1 }
        guard value <= maxDegrees * units[0] else { return nil }
        return UInt32(exactly: angleZero + (isNegative ? -value : value))
    }

    /// Parses an altitude such as `-24` or `10.5m`.
    static func altitude(_ text: ArraySlice<UInt8>) -> UInt32? {
        let isNegative = text.first == UInt8(ascii: "-")
        guard let value = centimetres(isNegative ? text.dropFirst() : text) else { return nil }
        return UInt32(exactly: altitudeZero + (isNegative ? -value : value))
    }

    /// Parses a size in metres and encodes it in centimetres as one digit and a power of ten. Further digits are
    /// dropped.
    static func size(_ text: ArraySlice<UInt8>) -> UInt8? {
        guard var value = centimetres(text), value < 10_000_000_000 else { return nil }
        var power = 0
        while value > 9 {
            value /= 10
            power += 1
        }
        return UInt8(value << 4 | power)
    }

    private static func centimetres(_ text: ArraySlice<UInt8>) -> Int? {
        scaled(text.last == UInt8(ascii: "m") ? text.dropLast() : text, decimalPlaces: 2)
    }

    /// Parses a decimal number with up to `decimalPlaces` fractional digits, and returns it multiplied by
    /// 10^`decimalPlaces`.
    static func scaled(_ text: ArraySlice<UInt8>, decimalPlaces: Int) -> Int? {
        let parts = text.split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        let whole = parts.first ?? []
        let fraction = parts.count > 1 ? parts[1] : []
        guard whole.count + fraction.count > 0, whole.count <= 10, fraction.count <= decimalPlaces else { return nil }
        let digits = whole + fraction
        guard digits.allSatisfy(NameText.isDigit) else { return nil }
        let value = digits.reduce(0) { $0 * 10 + Int($1 - 0x30) }
        return (fraction.count..<decimalPlaces).reduce(value) { value, _ in value * 10 }
    }
}

extension RecordTextParser {
    mutating func readLocation() throws(RecordTextError) {
        let latitude = try readAngle(maxDegrees: 90, positive: "N", negative: "S")
        let longitude = try readAngle(maxDegrees: 180, positive: "E", negative: "W")
        let altitude = try convert("an altitude such as -24m") { Location.altitude($0) }
        rdata.append(0)
        // The defaults are a size of 1 m, a horizontal precision of 10 km and a vertical precision of 10 m.
        for usual in [0x12, 0x16, 0x13] as [UInt8] {
            rdata.append(tokens.isEmpty ? usual : try convert("a size in metres such as 10m") { Location.size($0) })
        }
        for number in [latitude, longitude, altitude] { rdata.append(bigEndian: number) }
    }

    private mutating func readAngle(
        maxDegrees: Int, positive: Unicode.Scalar, negative: Unicode.Scalar
    ) throws(RecordTextError) -> UInt32 {
        let expected = "degrees up to \(maxDegrees), minutes, seconds, and \(positive) or \(negative)"
        var parts: [Int] = []
        while true {
            let token = try next(expected)
            let isNegative = token.octets.elementsEqual([UInt8(ascii: negative)])
            if !parts.isEmpty, isNegative || token.octets.elementsEqual([UInt8(ascii: positive)]) {
                guard let angle = Location.angle(parts, maxDegrees: maxDegrees, isNegative: isNegative) else {
                    throw refused(token, expected: expected)
                }
                return angle
            }
            let isSeconds = parts.count == 2
            guard parts.count < 3, let part = Location.scaled(token.octets, decimalPlaces: isSeconds ? 3 : 0),
                part < (isSeconds ? 60_000 : parts.isEmpty ? maxDegrees + 1 : 60)
            else { throw refused(token, expected: expected) }
            parts.append(part)
        }
    }
}
