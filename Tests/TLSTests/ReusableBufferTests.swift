import NIOCore
import Testing

@testable import TLS

struct ReusableBufferTests {
    @Test("A buffer that is still in use is not overwritten")
    func sharedStorage() {
        var reusable = ReusableBuffer()
        var first = reusable.take(capacity: 16, ByteBufferAllocator())
        first.writeString("first")
        reusable.retain(first)
        var second = reusable.take(capacity: 16, ByteBufferAllocator())
        second.writeString("second")
        #expect(String(buffer: first) == "first")
        #expect(String(buffer: second) == "second")
    }

    @Test("Only small buffers are retained", arguments: [(1024, 1024), (2048, 16)])
    func sizes(offered: Int, expected: Int) {
        var reusable = ReusableBuffer()
        reusable.retain(ByteBufferAllocator().buffer(capacity: offered))
        let buffer = reusable.take(capacity: 16, ByteBufferAllocator())
        #expect(buffer.capacity == expected)
    }
}
