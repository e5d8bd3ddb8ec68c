/// SIMD hashing, comparison and copying of wire-format names, 16 bytes at a time.
/// SAFETY: callers guarantee that a name being hashed or compared is padded with readable zeros to a multiple of 16
/// bytes.
enum NameHash {
    typealias Lane = SIMD16<UInt8>

    @inline(__always)
    private static func words(_ lane: Lane) -> SIMD2<UInt64> { unsafe unsafeBitCast(lane, to: SIMD2<UInt64>.self) }

    /// Returns 0xFF for each true element, and 0 for the others. It is used instead of `replacing(with:where:)`, which
    /// is not vectorized when assertions are enabled, as they are in the development build.
    @inline(__always)
    private static func bits(_ mask: SIMDMask<SIMD16<Int8>>) -> Lane { unsafe unsafeBitCast(mask, to: Lane.self) }

    /// Lowercases ASCII letters. Other bytes, including label lengths (at most 63), are unchanged.
    /// It sets the case bit (0x20) in the 26 values from 65 (`A`) on.
    @inline(__always)
    static func fold(_ lane: Lane) -> Lane {
        let isUppercase = (lane &- Lane(repeating: 65)) .< Lane(repeating: 26)
        return lane | (Lane(repeating: 0x20) & bits(isUppercase))
    }

    /// Returns `lane` with all bytes from `count` on set to zero.
    @inline(__always)
    private static func start(of lane: Lane, _ count: Int) -> Lane {
        let positions = Lane(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)
        return lane & bits(positions .< Lane(repeating: UInt8(truncatingIfNeeded: count)))
    }

    /// Mixes 16 bytes into the hash with a folded 128-bit multiplication. The constant is 2^64 divided by the golden
    /// ratio.
    @inline(__always)
    private static func mix(_ hash: UInt64, _ lane: Lane) -> UInt64 {
        let pair = words(lane)
        let product = (hash ^ pair.x).multipliedFullWidth(by: pair.y ^ 0x9e37_79b9_7f4a_7c15)
        return product.high ^ product.low
    }

    @inline(__always)
    private static func begin(_ count: Int, _ seed: UInt64) -> UInt64 { seed ^ UInt64(truncatingIfNeeded: count) }

    /// Mixes the high bits into the low ones, which select the table slot.
    @inline(__always)
    private static func end(_ hash: UInt64) -> UInt64 { hash ^ (hash &>> 29) }

    @inline(__always)
    static func hash(_ name: UnsafeRawPointer, _ count: Int, _ seed: UInt64) -> UInt64 {
        unsafe assert(isPadded(name, count))
        var hash = begin(count, seed)
        var offset = 0
        while offset < count {
            hash = mix(hash, unsafe (name + offset).loadUnaligned(as: Lane.self))
            offset &+= 16
        }
        return end(hash)
    }

    /// Returns whether zeros follow a name up to the end of its last lane.
    private static func isPadded(_ name: UnsafeRawPointer, _ count: Int) -> Bool {
        (count..<(count + 15) & ~15).allSatisfy { unsafe name.load(fromByteOffset: $0, as: UInt8.self) == 0 }
    }

    @inline(__always)
    static func same(_ a: UnsafeRawPointer, _ b: UnsafeRawPointer, _ count: Int) -> Bool {
        var offset = 0
        while offset < count {
            let difference = words(
                unsafe (a + offset).loadUnaligned(as: Lane.self) ^ (b + offset).loadUnaligned(as: Lane.self))
            if difference.x | difference.y != 0 { return false }
            offset &+= 16
        }
        return true
    }

    /// Whether `name` begins with the `count` bytes at `start`, which are zero-padded to a multiple of 8.
    @inline(__always)
    static func sameStart(_ name: UnsafeRawPointer, _ start: UnsafeRawPointer, _ count: Int) -> Bool {
        var offset = 0
        while offset < count {
            var word = unsafe UInt64(littleEndian: (name + offset).loadUnaligned(as: UInt64.self))
            let left = count &- offset
            if left < 8 { word &= (1 &<< UInt64(truncatingIfNeeded: 8 &* left)) &- 1 }
            let other = unsafe UInt64(littleEndian: (start + offset).loadUnaligned(as: UInt64.self))
            guard word == other else { return false }
            offset &+= 8
        }
        return true
    }

    /// Writes the lowercased name and at least 16 zeros to `target`, and returns its hash. `target` needs 32 bytes of
    /// room after the name.
    @inline(__always)
    static func fold(
        _ source: UnsafeRawPointer, _ count: Int, to target: UnsafeMutableRawPointer, _ seed: UInt64
    ) -> UInt64 {
        var hash = begin(count, seed)
        var offset = 0
        while offset &+ 16 < count {
            let lane = fold(unsafe (source + offset).loadUnaligned(as: Lane.self))
            unsafe (target + offset).storeBytes(of: lane, as: Lane.self)
            hash = mix(hash, lane)
            offset &+= 16
        }
        let lane = start(of: fold(unsafe (source + offset).loadUnaligned(as: Lane.self)), count &- offset)
        unsafe (target + offset).storeBytes(of: lane, as: Lane.self)
        unsafe (target + offset + 16).storeBytes(of: Lane.zero, as: Lane.self)
        return end(mix(hash, lane))
    }

    /// Copies the 16 bytes at `offset` to the same offset of `target`.
    @inline(__always)
    static func copyLane(_ source: UnsafeRawPointer, _ offset: Int, to target: UnsafeMutableRawPointer) {
        unsafe (target + offset).storeBytes(of: (source + offset).loadUnaligned(as: Lane.self), as: Lane.self)
    }

    /// Copies `count` bytes, or a full 64 if `count` is smaller.
    @inline(__always)
    static func copyRoughly(_ source: UnsafeRawPointer, _ count: Int, to target: UnsafeMutableRawPointer) {
        guard count <= 64 else { return unsafe target.copyMemory(from: source, byteCount: count) }
        unsafe copyLane(source, 0, to: target)
        unsafe copyLane(source, 16, to: target)
        unsafe copyLane(source, 32, to: target)
        unsafe copyLane(source, 48, to: target)
    }

    /// Copies exactly `count` bytes using overlapping lanes. `count` must be at least 16.
    @inline(__always)
    static func copyExactly(_ source: UnsafeRawPointer, _ count: Int, to target: UnsafeMutableRawPointer) {
        assert(count >= 16)
        guard count <= 64 else { return unsafe target.copyMemory(from: source, byteCount: count) }
        unsafe copyLane(source, 0, to: target)
        unsafe copyLane(source, count &- 16, to: target)
        if count > 32 {
            unsafe copyLane(source, 16, to: target)
            unsafe copyLane(source, count &- 32, to: target)
        }
    }
}
