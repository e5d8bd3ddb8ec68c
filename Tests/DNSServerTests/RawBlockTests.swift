import Testing

@testable import DNSServer

#if DEBUG
    /// Debug builds check the bounds of every access to a `RawBlock`.
    @Suite struct RawBlockTests {
        @Test("An access past the end of a slice traps, although the allocation continues")
        func outOfBounds() async {
            let block = unsafe RawBlock.allocate(64)
            defer { unsafe block.free() }
            unsafe block.slice(at: 8, count: 8).store(UInt32(7), at: 4)
            let stored = unsafe block.load(12, as: UInt32.self)
            #expect(stored == 7)
            await #expect(processExitsWith: .failure) {
                unsafe RawBlock.allocate(64).slice(at: 8, count: 8).store(UInt32(7), at: 5)
            }
        }
    }
#endif
