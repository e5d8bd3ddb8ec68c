/// Finds repeated IPv4 addresses in a list, without the hashing cost of a dictionary.
struct AddressPositions {
    /// Open addressing, at most half full. A slot has the address in its high half, and the position plus 1 in its low.
    private var slots: [UInt64]
    private let bits: Int

    /// - Parameter capacity: The most addresses that will be added.
    init(capacity: Int) {
        bits = Int.bitWidth - capacity.leadingZeroBitCount + 1
        slots = Array(repeating: 0, count: 1 << bits)
    }

    /// Adds an address, or returns its earlier position if it has been added before.
    @inline(__always)
    mutating func add(_ address: UInt32, at position: Int) -> Int? {
        // Fibonacci hashing: the top bits of the product select the slot.
        var slot = Int(truncatingIfNeeded: (address &* 0x9E37_79B1) &>> UInt32(truncatingIfNeeded: 32 &- bits))
        while slots[slot] != 0 {
            if UInt32(truncatingIfNeeded: slots[slot] &>> 32) == address {
                return Int(UInt32(truncatingIfNeeded: slots[slot])) &- 1
            }
            slot = (slot &+ 1) & (slots.count &- 1)
        }
        slots[slot] = UInt64(address) &<< 32 | UInt64(truncatingIfNeeded: position &+ 1)
        return nil
    }
}
