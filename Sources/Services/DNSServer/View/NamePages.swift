import CDatagram
import Glibc

/// A slab allocator for the tree's name nodes. Each page holds blocks of one size, which avoids malloc's 8-byte header
/// and 16-byte rounding. Most registrations have two nodes.
///
/// Freed blocks are reused first, and empty pages are returned to the system.
/// SAFETY:
/// - It is used only under the view's lock.
/// - A page is aligned to its size, so a block's address identifies its page.
/// - A page has a header (`Page.Offset`) and then its blocks. A free block starts with the offset of the next one.
/// - Each block is freed exactly once, by `RetiredBlocks`, when no reader can see it.
@safe
final class NamePages: @unchecked Sendable {
    /// Room for a node with three 255-byte tree labels (`TreeLabel`) and a domain, and for its three derived names.
    static let largestBlock = NameNode.size(4 * 256) + 3 * NameNode.size(256)
    private static let pageSize = 1 << 16
    private static let regionSize = 1 << 20
    private static let headerSize = 32
    /// The number of empty pages that stay resident, so that a flapping name does not map and release a page each time.
    private static let maxSpares = 4

    /// The first page with free room for each block size, indexed by the size divided by 8.
    private var open = [UInt](repeating: 0, count: largestBlock / 8 + 1)
    /// Empty pages that are still resident.
    private var spares: [UInt] = []
    /// Empty pages whose memory has been returned to the system.
    private var empty: [UInt] = []
    /// The allocations that pages are carved from.
    private var regions: [UInt] = []
    /// Whether AddressSanitizer is active. Blocks then come from malloc so that it can track each one.
    private let isSanitized = cdatagram_has_address_sanitizer() != 0

    deinit { for region in regions { unsafe RawBlock(allocatedAt: region).free() } }

    /// Allocates `size` zeroed, 8-byte aligned bytes. `size` must not exceed `largestBlock`.
    func allocate(_ size: Int) -> RawBlock {
        if isSanitized { return unsafe .allocate(size) }
        let size = (size + 7) & ~7
        let page = open[size / 8] == 0 ? openPage(size) : Page(address: open[size / 8])
        let block = unsafe page.take()
        if !page.hasRoom { close(page) }
        unsafe block.clear(size)
        return unsafe block
    }

    func free(_ block: RawBlock) {
        if isSanitized { return unsafe block.free() }
        let page = unsafe Page(address: block.address & ~UInt(Self.pageSize - 1))
        if !page.hasRoom { link(page) }
        unsafe page.put(block)
        guard page.used == 0 else { return }
        close(page)
        guard spares.count == Self.maxSpares else { return unsafe spares.append(page.block.address) }
        // SAFETY: we own the whole page and none of it is in use. It reads as zeros from now on.
        _ = unsafe madvise(page.block.pointer(at: 0, count: Self.pageSize), Self.pageSize, MADV_DONTNEED)
        unsafe empty.append(page.block.address)
    }

    // MARK: Pages

    @safe
    private struct Page {
        let block: RawBlock

        /// Byte offsets of the header fields.
        private enum Offset {
            /// `UInt` each: the addresses of the neighbours in the list of pages with this block size and free room.
            static var next: Int { 0 }
            static var previous: Int { 8 }
            /// `UInt32` each: the offsets of the first freed block and of the first block that was never used.
            static var firstFree: Int { 16 }
            static var firstUnused: Int { 20 }
            /// `UInt32` each.
            static var usedCount: Int { 24 }
            static var blockSize: Int { 28 }
        }

        init(address: UInt) { unsafe block = RawBlock(address: address, size: NamePages.pageSize) }

        var next: UInt {
            get { unsafe block.load(Offset.next, as: UInt.self) }
            nonmutating set { unsafe block.store(newValue, at: Offset.next) }
        }
        var previous: UInt {
            get { unsafe block.load(Offset.previous, as: UInt.self) }
            nonmutating set { unsafe block.store(newValue, at: Offset.previous) }
        }
        private var firstFree: UInt32 { unsafe block.load(Offset.firstFree, as: UInt32.self) }
        private var unused: UInt32 { unsafe block.load(Offset.firstUnused, as: UInt32.self) }
        var used: UInt32 { unsafe block.load(Offset.usedCount, as: UInt32.self) }
        var size: UInt32 { unsafe block.load(Offset.blockSize, as: UInt32.self) }

        var hasRoom: Bool { firstFree != 0 || Int(unused + size) <= NamePages.pageSize }

        func begin(size: Int) {
            unsafe block.clear(NamePages.headerSize)
            unsafe block.store(UInt32(NamePages.headerSize), at: Offset.firstUnused)
            unsafe block.store(UInt32(size), at: Offset.blockSize)
        }

        /// Returns a free block. The page must have room.
        func take() -> RawBlock {
            unsafe block.store(used + 1, at: Offset.usedCount)
            let position = firstFree == 0 ? unused : firstFree
            let taken = unsafe block.slice(at: Int(position), count: Int(size))
            if firstFree == 0 {
                unsafe block.store(position + size, at: Offset.firstUnused)
            } else {
                unsafe block.store(taken.load(0, as: UInt32.self), at: Offset.firstFree)
            }
            return unsafe taken
        }

        func put(_ freed: RawBlock) {
            unsafe assert(Int(freed.address - block.address) < unused)
            unsafe assert((Int(freed.address - block.address) - NamePages.headerSize).isMultiple(of: Int(size)))
            unsafe block.store(used - 1, at: Offset.usedCount)
            unsafe freed.store(firstFree, at: 0)
            unsafe block.store(UInt32(freed.address - block.address), at: Offset.firstFree)
        }
    }

    private func openPage(_ size: Int) -> Page {
        if spares.isEmpty, empty.isEmpty { addRegion() }
        let page = Page(address: spares.popLast() ?? empty.removeLast())
        page.begin(size: size)
        link(page)
        return page
    }

    private func addRegion() {
        guard let memory = unsafe aligned_alloc(Self.pageSize, Self.regionSize) else {
            preconditionFailure("regdns: out of memory")
        }
        let region = UInt(bitPattern: memory)
        regions.append(region)
        for page in stride(from: Self.regionSize - Self.pageSize, through: 0, by: -Self.pageSize) {
            empty.append(region + UInt(page))
        }
    }

    /// Adds a page to the list of pages with room.
    private func link(_ page: Page) {
        let first = open[Int(page.size) / 8]
        page.next = first
        page.previous = 0
        if first != 0 { Page(address: first).previous = unsafe page.block.address }
        open[Int(page.size) / 8] = unsafe page.block.address
    }

    /// Removes a page from the list of pages with room.
    private func close(_ page: Page) {
        if page.next != 0 { Page(address: page.next).previous = page.previous }
        if page.previous != 0 {
            Page(address: page.previous).next = page.next
        } else {
            open[Int(page.size) / 8] = page.next
        }
    }
}
