import NIOCore

/// Retains a small buffer between uses, so that a connection that exchanges short messages does not allocate for each.
struct ReusableBuffer {
    /// Larger buffers are not retained, so that idle connections use little memory.
    private static let maxBytes = 1024

    private var spare: ByteBuffer?

    /// Returns an empty buffer. Its storage is new if the previous one is too small or is still in use elsewhere.
    mutating func take(capacity: Int, _ allocator: ByteBufferAllocator) -> ByteBuffer {
        guard var buffer = spare.take() else { return allocator.buffer(capacity: capacity) }
        buffer.clear(minimumCapacity: capacity)
        return buffer
    }

    /// Offers a buffer for the next `take`. The caller may still read it and pass it on.
    mutating func retain(_ buffer: ByteBuffer) {
        if buffer.capacity <= Self.maxBytes { spare = buffer }
    }
}
