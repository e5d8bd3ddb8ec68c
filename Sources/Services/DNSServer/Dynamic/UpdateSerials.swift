import DNSWire

/// Makes a zone's serial increase with each change of its dynamic records (RFC 2136 §3.6). It applies while transfers,
/// which maintain their own serials, are off.
///
/// The serials follow the clock, so that they also increase across a restart, which loads all records again.
struct UpdateSerials {
    /// 2026-12-01 in Unix time. A zone file's serial advances by the seconds since then.
    private static let epoch: Int64 = 1_796_083_200

    /// By apex: the seconds between `epoch` and the last change, or more if there were several in a second.
    private var offsets: [[UInt8]: Int64] = [:]

    mutating func noteChange(inZone apex: [UInt8], unixSeconds: Int64) {
        offsets[apex] = max(offsets[apex] ?? 0, unixSeconds - Self.epoch) + 1
    }

    /// Returns the serial of a zone, or nil if its dynamic records have never changed.
    func serial(of zone: ServedZone.Authority, unixSeconds: Int64) -> UInt32? {
        guard let offset = offsets[zone.apex] else { return nil }
        let serial = zone.serial.map { Int64($0) + offset } ?? max(unixSeconds / 3600 * 3600, Self.epoch + offset)
        return UInt32(truncatingIfNeeded: serial)
    }
}
