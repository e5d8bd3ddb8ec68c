import Basics
import NIOCore
import NIOHPACK

/// The server side of an HTTP/2 connection (RFC 9113) for small requests and responses, without I/O.
///
/// It yields each request when its body is complete, and takes each response in one piece. The caller passes in the
/// received bytes, and sends what `takeOutput` returns.
final class HTTP2Session {
    struct Limits {
        var streams = 128
        /// The maximum size of a request's headers, both encoded and decoded.
        var headerBytes = 16 << 10
        /// A request with a larger body is yielded before the rest of the body has arrived.
        var bodyBytes = 65_535
        /// The maximum total size of incomplete requests. A stream that exceeds it is refused.
        var incompleteBytes = 256 << 10
        /// The maximum total size of responses that wait for flow-control credit. A stream that exceeds it is reset.
        var blockedBytes = 1 << 20
    }

    struct Stream {
        /// The request, while its body is arriving.
        var request: BufferedRequest?
        /// Whether the client may still send on this stream.
        var isReceiving: Bool
        /// The send window minus the client's initial window size, which can change.
        var windowOffset = 0
        /// The rest of the response body, while it waits for flow-control credit.
        var blocked: ByteBuffer?
    }

    /// A header block that continues in CONTINUATION frames.
    struct PartialHeaders {
        let streamID: UInt32
        let endsStream: Bool
        var block: ByteBuffer
    }

    /// What the client must send next.
    enum Phase { case preface, settings, frames }

    static let preface = ByteBuffer(string: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
    static let defaultWindow = 65_535
    /// The receive window of the connection and of each stream. A stream's window exceeds the largest body, so it is
    /// never replenished.
    static let receiveWindow = 1 << 20

    let limits: Limits
    /// The memory for incomplete requests and blocked responses, shared by all connections.
    let budget: MemoryBudget
    let counters: DoHCounters
    var streams: [UInt32: Stream] = [:]
    var output = ByteBuffer()

    var input = ByteBuffer()
    var phase = Phase.preface
    var decoder: HPACKDecoder
    var partialHeaders: PartialHeaders?
    /// The highest stream ID that the client has used.
    var lastStreamID: UInt32 = 0
    var incompleteBytes = 0
    /// The DATA bytes received since the connection's receive window was last replenished.
    var receivedBytes = 0

    var sendWindow = defaultWindow
    var initialStreamWindow = defaultWindow
    /// The streams with a blocked response, oldest first.
    var blockedStreams: [UInt32] = []
    var blockedBytes = 0
    /// Whether the next header block must acknowledge a change of the client's header table size (RFC 7541 §4.2).
    var mustSetTableSize = false
    /// Whether GOAWAY has been written, so that new streams are refused.
    private(set) var isGoingAway = false

    /// Writes the server's connection preface.
    init(limits: Limits = Limits(), budget: MemoryBudget, counters: DoHCounters) {
        self.limits = limits
        self.budget = budget
        self.counters = counters
        decoder = HPACKDecoder(
            allocator: ByteBufferAllocator(), maxDynamicTableSize: HPACKDecoder.maxDynamicTableSize,
            maxHeaderListSize: limits.headerBytes)
        let settings: [(HTTP2Frame.Setting, Int)] = [
            (.maxConcurrentStreams, limits.streams), (.initialWindowSize, Self.receiveWindow),
            (.maxHeaderListSize, limits.headerBytes),
        ]
        output.writeFrameHeader(.settings, length: 6 * settings.count)
        for (setting, value) in settings { output.writeMultipleIntegers(setting.rawValue, UInt32(clamping: value)) }
        writeWindowUpdate(Self.receiveWindow - Self.defaultWindow)
    }

    deinit { budget.release(incompleteBytes + blockedBytes) }

    /// Returns the bytes to send to the client, or nil if there are none.
    func takeOutput() -> ByteBuffer? {
        guard output.readableBytes > 0 else { return nil }
        defer { output = ByteBuffer() }
        return output
    }

    // MARK: Responses

    /// Sends a response, as far as flow control allows. Does nothing if the stream has been reset.
    func respond(on id: UInt32, headers: HeaderBlock, body: ByteBuffer) {
        guard var stream = streams.removeValue(forKey: id) else { return }
        output.reserveCapacity(
            minimumWritableBytes: headers.bytes.readableBytes + body.readableBytes + 2 * HTTP2Frame.headerSize)
        writeHeaders(headers, on: id, endsStream: body.readableBytes == 0)
        var rest = body
        writeData(&rest, on: id, &stream)
        guard rest.readableBytes > 0 else { return finish(stream, id: id) }
        guard blockedBytes + rest.readableBytes <= limits.blockedBytes, budget.reserve(rest.readableBytes) else {
            counters.count(.streamOverLimit)
            return writeReset(id, .enhanceYourCalm)
        }
        blockedBytes += rest.readableBytes
        // Copy the bytes, because a slice would retain a buffer of any size.
        stream.blocked = ByteBuffer(bytes: rest.readableBytesView)
        streams[id] = stream
        blockedStreams.append(id)
    }

    /// Continues the blocked responses after the client has granted flow-control credit.
    func sendBlockedResponses() {
        guard !blockedStreams.isEmpty, sendWindow > 0 else { return }
        let waiting = blockedStreams
        blockedStreams = []
        for id in waiting {
            guard var stream = streams.removeValue(forKey: id), var rest = stream.blocked.take() else { continue }
            let before = rest.readableBytes
            writeData(&rest, on: id, &stream)
            blockedBytes -= before - rest.readableBytes
            budget.release(before - rest.readableBytes)
            if rest.readableBytes == 0 {
                finish(stream, id: id)
            } else {
                stream.blocked = rest
                streams[id] = stream
                blockedStreams.append(id)
            }
        }
    }

    /// After a complete response, retains the stream only if the client is still sending an oversized body.
    private func finish(_ stream: Stream, id: UInt32) {
        if stream.isReceiving { streams[id] = stream }
    }

    private func writeHeaders(_ headers: HeaderBlock, on id: UInt32, endsStream: Bool) {
        var block = headers.bytes
        if mustSetTableSize {
            mustSetTableSize = false
            block = ByteBuffer(integer: HeaderBlock.disableDynamicTable)
            block.writeImmutableBuffer(headers.bytes)
        }
        var kind = HTTP2Frame.Kind.headers
        var flags: HTTP2Frame.Flags = endsStream ? .endStream : []
        while block.readableBytes > HTTP2Frame.maxPayloadSize,
            let fragment = block.readSlice(length: HTTP2Frame.maxPayloadSize)
        {
            output.writeFrameHeader(kind, flags, streamID: id, length: fragment.readableBytes)
            output.writeImmutableBuffer(fragment)
            (kind, flags) = (.continuation, [])
        }
        output.writeFrameHeader(kind, flags.union(.endHeaders), streamID: id, length: block.readableBytes)
        output.writeBuffer(&block)
    }

    /// Writes as much of `body` as the flow-control windows allow, and removes it from `body`.
    private func writeData(_ body: inout ByteBuffer, on id: UInt32, _ stream: inout Stream) {
        while true {
            let window = min(sendWindow, initialStreamWindow + stream.windowOffset)
            let length = min(body.readableBytes, window, HTTP2Frame.maxPayloadSize)
            guard length > 0, let chunk = body.readSlice(length: length) else { return }
            output.writeFrameHeader(.data, body.readableBytes == 0 ? .endStream : [], streamID: id, length: length)
            output.writeImmutableBuffer(chunk)
            sendWindow -= length
            stream.windowOffset -= length
        }
    }

    // MARK: Control frames

    /// Resets a stream, unless it is already closed.
    func reset(_ id: UInt32, _ code: HTTP2Error.Code) {
        if remove(id) { writeReset(id, code) }
    }

    /// Forgets a stream and releases its memory. Returns false if it was not open.
    @discardableResult
    func remove(_ id: UInt32) -> Bool {
        guard let stream = streams.removeValue(forKey: id) else { return false }
        let (incomplete, blocked) = (stream.request?.size ?? 0, stream.blocked?.readableBytes ?? 0)
        incompleteBytes -= incomplete
        blockedBytes -= blocked
        budget.release(incomplete + blocked)
        if blocked > 0 { blockedStreams.removeAll { $0 == id } }
        return true
    }

    /// Notifies the client that no further streams are accepted. Only the first call has an effect.
    func goAway(_ code: HTTP2Error.Code, reason: String = "") {
        guard !isGoingAway else { return }
        isGoingAway = true
        output.writeFrameHeader(.goAway, length: 8 + reason.utf8.count)
        output.writeMultipleIntegers(lastStreamID, code.rawValue)
        output.writeString(reason)
    }

    func writeReset(_ id: UInt32, _ code: HTTP2Error.Code) {
        output.writeFrameHeader(.resetStream, streamID: id, length: 4)
        output.writeInteger(code.rawValue)
    }

    func writeWindowUpdate(_ increment: Int) {
        output.writeFrameHeader(.windowUpdate, length: 4)
        output.writeInteger(UInt32(clamping: increment))
    }
}
