import CDatagram
import Glibc

/// Manually managed memory with typed, unaligned access at byte offsets.
///
/// Like a raw pointer, a block does not keep its memory alive, and release builds do not check bounds: there it is a
/// bare address. Debug builds also carry the size and assert that every access lies within it.
///
/// SAFETY: the user must guarantee that the memory is still allocated (see `Epochs`) and that offsets come from a
/// layout that it wrote itself. Data from the network is never used as an offset unchecked.
@unsafe
struct RawBlock {
    let address: UInt
    #if DEBUG
        private let size: Int
    #endif

    /// A view of `size` bytes at an address. `size` is evaluated in debug builds only.
    @inline(__always)
    init(address: UInt, size: @autoclosure () -> Int) {
        unsafe self.address = address
        #if DEBUG
            unsafe self.size = size()
        #endif
    }

    /// The block that `allocate` returned at this address.
    @inline(__always)
    init(allocatedAt address: UInt) {
        unsafe self.init(address: address, size: malloc_usable_size(UnsafeMutableRawPointer(bitPattern: address)))
    }

    /// Allocates `size` zeroed bytes.
    static func allocate(_ size: Int) -> RawBlock {
        guard let memory = unsafe calloc(1, size) else { preconditionFailure("regdns: out of memory") }
        return unsafe RawBlock(address: UInt(bitPattern: memory), size: size)
    }

    func free() { unsafe Glibc.free(UnsafeMutableRawPointer(bitPattern: address)) }

    /// Frees the block, and returns its pages to the system if it is large. The allocator would retain those of an
    /// outgrown table.
    func freeAndRelease() {
        // The largest page size of the supported platforms.
        let page: UInt = 1 << 16
        let size: Int = unsafe malloc_usable_size(UnsafeMutableRawPointer(bitPattern: address))
        let (start, end): (UInt, UInt) = unsafe (
            (address + page - 1) & ~(page - 1), (address + UInt(size)) & ~(page - 1)
        )
        // SAFETY: these pages lie within the block.
        if start < end {
            _ = unsafe madvise(UnsafeMutableRawPointer(bitPattern: start), Int(end - start), MADV_DONTNEED)
        }
        unsafe free()
    }

    /// A pointer to `count` bytes at an offset.
    @inline(__always)
    func pointer(at offset: Int, count: Int) -> UnsafeMutableRawPointer {
        #if DEBUG
            unsafe assert(
                offset >= 0 && count >= 0 && offset &+ count <= size,
                unsafe "access of \(count) bytes at offset \(offset) is outside a block of \(size) bytes")
        #endif
        return unsafe UnsafeMutableRawPointer(bitPattern: address).unsafelyUnwrapped + offset
    }

    /// The `count` bytes at an offset, as a block with bounds of its own.
    @inline(__always)
    func slice(at offset: Int, count: Int) -> RawBlock {
        unsafe RawBlock(address: UInt(bitPattern: pointer(at: offset, count: count)), size: count)
    }

    @inline(__always)
    func load<T: BitwiseCopyable>(_ offset: Int, as type: T.Type) -> T {
        unsafe pointer(at: offset, count: MemoryLayout<T>.size).loadUnaligned(as: type)
    }

    @inline(__always)
    func store<T: BitwiseCopyable>(_ value: T, at offset: Int) {
        unsafe pointer(at: offset, count: MemoryLayout<T>.size).storeBytes(of: value, as: T.self)
    }

    /// Zeroes the first `count` bytes.
    func clear(_ count: Int) {
        unsafe pointer(at: 0, count: count).initializeMemory(as: UInt8.self, repeating: 0, count: count)
    }

    /// Copies bytes into the block.
    func copy(_ bytes: some Collection<UInt8>, at offset: Int) {
        let count = bytes.count
        unsafe UnsafeMutableRawBufferPointer(start: pointer(at: offset, count: count), count: count)
            .copyBytes(from: bytes)
    }

    /// Copies bytes out of the block.
    func bytes(_ offset: Int, _ count: Int) -> [UInt8] {
        unsafe [UInt8](UnsafeRawBufferPointer(start: pointer(at: offset, count: count), count: count))
    }
}
