/// Splits the leases of `renew`, `renewAnswer` and `handover` frames so that each frame fits in a packet.
enum LeaseList {
    /// The room for a list. The rest of a packet's 1,300 bytes covers the frame's other fields and the longest node
    /// name, so the response to a batch fits whichever node sends it.
    static let maxBytes: Int = 1_000
    private static let idBytes: Int = 8
    /// The most leases in a list of IDs.
    static let maxIDs: Int = maxBytes / idBytes

    /// Returns as many consecutive parts of `leases` as needed, but at most `limit`.
    ///
    /// - Parameter milliseconds: The greatest time that is encoded next to a lease's ID.
    static func split<Lease>(_ leases: [Lease], limit: Int = .max, milliseconds: (Lease) -> Int64) -> [[Lease]] {
        var parts: [[Lease]] = []
        var room: Int = 0
        for lease in leases {
            let bits: Int = Int64.bitWidth - max(1, milliseconds(lease)).leadingZeroBitCount
            // A varint has seven bits per byte.
            let bytes: Int = idBytes + (bits + 6) / 7
            if bytes > room {
                guard parts.count < limit else { break }
                parts.append([])
                room = maxBytes
            }
            parts[parts.count - 1].append(lease)
            room -= bytes
        }
        return parts
    }
}
