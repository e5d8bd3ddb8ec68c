/// A Punycode encoder (RFC 3492) with the IDNA parameters.
enum Punycode {
    private static let base = 36
    private static let tMin = 1
    private static let tMax = 26
    private static let initialBias = 72
    private static let initialN: UInt32 = 128

    /// Returns the encoded text without a prefix, or nil if it needs more than `maxBytes` bytes. ASCII letters keep
    /// their case. The work is at most quadratic in `maxBytes`.
    static func encode(_ text: some Collection<Unicode.Scalar>, maxBytes: Int) -> [UInt8]? {
        // Each scalar needs at least one byte. Limiting the input length also keeps the sums below from overflowing.
        guard maxBytes <= 255, text.prefix(maxBytes + 1).count <= maxBytes else { return nil }
        let points = text.map(\.value)
        var output = points.filter { $0 < initialN }.map { UInt8(truncatingIfNeeded: $0) }
        let basic = output.count
        if basic > 0 { output.append(UInt8(ascii: "-")) }
        var handled = basic
        var n = initialN
        var delta = 0
        var bias = initialBias
        while handled < points.count, output.count <= maxBytes {
            guard let next = points.filter({ $0 >= n }).min() else { return nil }
            delta += Int(next - n) * (handled + 1)
            n = next
            for point in points {
                if point < n { delta += 1 }
                guard point == n else { continue }
                append(delta, bias: bias, to: &output)
                bias = adapt(delta, points: handled + 1, isFirst: handled == basic)
                delta = 0
                handled += 1
            }
            delta += 1
            n += 1
        }
        return output.count <= maxBytes ? output : nil
    }

    /// Appends a generalized variable-length integer, least significant digit first (section 3.3).
    private static func append(_ delta: Int, bias: Int, to output: inout [UInt8]) {
        var rest = delta
        var k = base
        while true {
            let threshold = max(tMin, min(k - bias, tMax))
            guard rest >= threshold else { break }
            output.append(digit(threshold + (rest - threshold) % (base - threshold)))
            rest = (rest - threshold) / (base - threshold)
            k += base
        }
        output.append(digit(rest))
    }

    private static func digit(_ value: Int) -> UInt8 {
        UInt8(truncatingIfNeeded: value < 26 ? Int(UInt8(ascii: "a")) + value : Int(UInt8(ascii: "0")) + value - 26)
    }

    /// The bias adaptation of section 6.1, where 700 is `damp` and 38 is `skew`.
    private static func adapt(_ delta: Int, points: Int, isFirst: Bool) -> Int {
        var rest = isFirst ? delta / 700 : delta / 2
        rest += rest / points
        var k = 0
        while rest > (base - tMin) * tMax / 2 {
            rest /= base - tMin
            k += base
        }
        return k + (base - tMin + 1) * rest / (rest + 38)
    }
}
