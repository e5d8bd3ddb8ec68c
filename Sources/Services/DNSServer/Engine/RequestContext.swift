import DNSWire

/// Everything the slow path needs to respond to one message. It holds no references, so creating one is cheap.
///
/// SAFETY: the pointers satisfy the invariants documented on `AnswerEngine` and are valid only during the engine call
/// that created the context.
@unsafe
struct RequestContext {
    @safe let parsed: ParsedQuery
    /// The message as it was received, `length` bytes long.
    let query: UnsafeRawPointer
    @safe let length: Int
    @safe let transport: AnswerEngine.Transport
    @safe let client: IPAddress
    var output: ResponseBuffer
}

/// The memory that one response is written to.
@unsafe
struct ResponseBuffer {
    /// The number of bytes after the end of a response that the writers may overwrite.
    @safe static var padding: Int { 64 }

    let bytes: UnsafeMutableRawPointer
    /// The size of `bytes`, including the padding.
    @safe let capacity: Int
    /// The size in bytes of the largest response that the client accepts.
    @safe var limit: Int

    /// The size in bytes of the largest response that the client accepts and that fits into the buffer.
    @safe @inline(__always) var maxLength: Int { min(limit, capacity &- Self.padding) }
}

/// What the engine did with a query. It holds no references, so the hot path returns it in registers.
enum AnswerResult: Equatable, BitwiseCopyable {
    /// A response is at the start of the output buffer.
    case response(length: Int)
    /// The client gets no response.
    case drop
    /// The query cannot be answered immediately. `AnswerEngine.deferral` holds the reason.
    case deferred

    /// The number of bytes written to the output buffer.
    @inline(__always) var length: Int { if case .response(let length) = self { length } else { 0 } }
}
