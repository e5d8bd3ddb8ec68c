import NIOCore

/// Buffers a connection's input and parses it into request heads and bodies.
struct RequestReader {
    private var input = ByteBuffer()
    private var heads: HeadReader
    private var body = BodyReader(.none)

    init(limits: HTTPLimits) { heads = HeadReader(limits: limits) }

    mutating func append(_ bytes: ByteBuffer) {
        guard input.readableBytes > 0 else { return input = bytes }
        // The buffer never becomes empty if every read ends in the middle of a request, so compact it here.
        input.discardReadBytes()
        input.writeImmutableBuffer(bytes)
    }

    /// Returns the next head, or nil if it is incomplete. The previous body must have been fully read.
    mutating func nextHead() throws(RequestError) -> RequestHead? {
        let head = try heads.read(&input)
        if let head { body = BodyReader(head.bodyLength) }
        return head
    }

    /// Returns the next bytes of the current body, or nil if none are available.
    mutating func nextBodyChunk() throws(RequestError) -> ByteBuffer? { try body.read(&input) }

    /// Whether the current body is complete.
    var isBodyComplete: Bool { body.isDone }

    /// The number of buffered bytes not yet consumed.
    var unread: Int { input.readableBytes }

    /// The size of the input buffer, in bytes.
    var capacity: Int { input.capacity }

    /// Whether part of the next request has arrived.
    var hasBegun: Bool { heads.hasBegun || input.readableBytes > 0 }

    /// Releases the input buffer if it is empty, so that the channel can reuse it for the next read.
    mutating func releaseBufferIfEmpty() { if input.readableBytes == 0 { input = ByteBuffer() } }

    mutating func discardInput() { input = ByteBuffer() }
}
