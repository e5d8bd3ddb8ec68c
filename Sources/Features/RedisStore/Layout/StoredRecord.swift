/// A health record, routing policy or dynamic DNS record as it is stored: the lease length in milliseconds, a space,
/// and the value.
///
/// Redis reports only the remaining time of a key, but a renewal needs the full length.
struct StoredRecord {
    var value: [UInt8]
    /// The lease length, or 0 for a permanent record.
    var leaseMilliseconds: Int64

    private static let separator = UInt8(ascii: " ")

    /// The expiry of a record that has just been written or renewed, or nil if it is permanent.
    var expiry: Int64? { leaseMilliseconds > 0 ? leaseMilliseconds : nil }

    var encoded: [UInt8] { Array("\(leaseMilliseconds)".utf8) + [Self.separator] + value }
}

extension StoredRecord {
    init(_ bytes: [UInt8]) throws(UnusableValueError) {
        // The upper limit ensures that adding the length to a time cannot overflow.
        guard let end = bytes.firstIndex(of: Self.separator),
            let milliseconds = Int64(String(decoding: bytes[..<end], as: UTF8.self)),
            (0...1 << 53).contains(milliseconds)
        else { throw UnusableValueError(description: "the value does not start with a lease length and a space") }
        self.init(value: Array(bytes[(end + 1)...]), leaseMilliseconds: milliseconds)
    }
}
