import NIOCore

/// What it takes to write a leased key back after it has expired.
struct SavedLease: Sendable {
    let key: [UInt8]
    let value: [UInt8]
    let leaseMilliseconds: Int64
    /// The expiry time in monotonic milliseconds.
    let deadline: Int64
    /// The instance's registration time in Unix milliseconds.
    let registeredAt: Int64
}

/// The parting copy of `StoreOutage`. It is the value of the contact mark, so the next renewal discards it.
///
/// After the header, each lease has its length, remaining time and registration time as 64-bit integers, and its key
/// and value with 32-bit lengths. All integers are big-endian.
enum PartingCopy {
    /// Stays below the output buffer limit that Redis sets for replicas.
    static let maxBytes: Int = 60 << 20
    private static let header: [UInt8] = Array("leases1\n".utf8)

    /// Returns nil if the copy would exceed `maxBytes`.
    static func encode(_ leases: some Sequence<SavedLease>, at now: Int64, maxBytes: Int) -> [UInt8]? {
        var buffer = ByteBuffer(bytes: header)
        for lease in leases {
            let remaining: Int64 = min(lease.deadline - now, lease.leaseMilliseconds)
            buffer.writeMultipleIntegers(lease.leaseMilliseconds, remaining, lease.registeredAt)
            for bytes in [lease.key, lease.value] {
                buffer.writeInteger(UInt32(bytes.count))
                buffer.writeBytes(bytes)
            }
            if buffer.readableBytes > maxBytes { return nil }
        }
        return Array(buffer: buffer)
    }

    /// Returns the leases by key, or none if the value is not a valid copy.
    ///
    /// - Parameter time: When the copy was made, in this node's monotonic milliseconds.
    static func decode(_ bytes: [UInt8], madeAt time: Int64) -> [[UInt8]: SavedLease] {
        var buffer = ByteBuffer(bytes: bytes)
        guard buffer.readBytes(length: header.count) == header else { return [:] }
        var leases: [[UInt8]: SavedLease] = [:]
        while buffer.readableBytes > 0 {
            guard let (length, remaining, registeredAt) = buffer.readMultipleIntegers(as: (Int64, Int64, Int64).self),
                let key = buffer.readLengthPrefixedSlice(as: UInt32.self).map({ Array(buffer: $0) }),
                let value = buffer.readLengthPrefixedSlice(as: UInt32.self), length > 0
            else { return [:] }
            leases[key] = SavedLease(
                key: key, value: Array(buffer: value), leaseMilliseconds: length, deadline: time &+ remaining,
                registeredAt: registeredAt)
        }
        return leases
    }
}
