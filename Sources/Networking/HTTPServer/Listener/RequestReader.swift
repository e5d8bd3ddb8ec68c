import NIOCore

/// Buffers a connection's input and parses it into request heads and bodies.
struct RequestReader {
    private var input = ByteBuffer()
    private var heads: HeadReader
    private var body = BodyReader(.none)

    init(limits: HTTPLimits) { heads = HeadReader(limits: limits) }

    mutating func append(_ octets: ByteBuffer) {
        var octets = octets
        if input.readableBytes == 0 { input = octets } else { input.writeBuffer(&octets) }
    }

    /// Returns the next head, or nil if it is incomplete. The previous body must have been fully read.
    mutating func nextHead() throws(RequestError) -> RequestHead? {
        let head = try heads.read(&input)
        if let head { body = BodyReader(head.bodyLength) }
        return head
    }

    /// Returns the next bytes of the current body, or nil if none are available.
    mutating func nextOfBody() throws(RequestError) -> ByteBuffer? { try body.read(&input) }

    /// Whether the current body is complete.
    var isWhole: Bool { body.isDone }

    /// The number of buffered bytes not yet consumed.
    var unread: Int { input.readableBytes }

    /// Whether part of the next request has arrived.
    var hasBegun: Bool { heads.hasBegun || input.readableBytes > 0 }

    /// Releases the input buffer if it is empty, so that the channel can reuse it for the next read.
    mutating func rest() { if input.readableBytes == 0 { input = ByteBuffer() } }

    mutating func drop() { input = ByteBuffer() }
}
