/// An incremental 64-bit FNV-1a hash (Fowler, Noll, Vo; RFC 9923).
///
/// Unlike Swift's `Hasher`, it gives the same result on every node, in every process and in every version. It does not
/// resist attacker-chosen input. Changing a single byte always changes the hash; other changes almost always do.
@usableFromInline
package struct FNV1a: Sendable {
    /// The hash of all bytes added so far.
    @usableFromInline package internal(set) var value: UInt64

    @inlinable
    package init() { value = 0xcbf2_9ce4_8422_2325 }

    @inlinable
    package init(_ bytes: some Sequence<UInt8>) {
        self.init()
        add(bytes)
    }

    @inlinable
    package mutating func add(_ byte: UInt8) { value = (value ^ UInt64(byte)) &* 0x0000_0100_0000_01b3 }

    @inlinable
    package mutating func add(_ bytes: some Sequence<UInt8>) {
        for byte in bytes { add(byte) }
    }

    /// Adds `number` as eight little-endian bytes.
    @inlinable
    package mutating func add(number: UInt64) {
        var rest = number
        var zeros = 8
        while rest != 0 {
            add(UInt8(truncatingIfNeeded: rest))
            rest >>= 8
            zeros -= 1
        }
        // A zero byte only multiplies the hash by the prime. Most numbers are small, so apply all high zero bytes at
        // once by exponentiation.
        var power: UInt64 = 0x0000_0100_0000_01b3
        while zeros != 0 {
            if zeros & 1 != 0 { value &*= power }
            power &*= power
            zeros >>= 1
        }
    }
}
