import NIOCore
import NIOHTTP2

/// The channel handler between the socket and `NIOHTTP2Handler`. Confined to the connection's event loop.
///
/// Inbound, it passes on one whole frame at a time. The connection can therefore pause between frames, and can count
/// the frames that `NIOHTTP2Handler` discards silently. Outbound, it collects frames in one buffer until
/// `flushToSocket` is called.
final class HTTP2Transport: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    /// The length of the string that starts a client's connection preface (RFC 9113 §3.4).
    private static let clientMagicBytes = 24
    /// The size at which the output buffer is written to the channel.
    private static let maxBufferedOutputBytes = 65_536

    /// Cleared when the handler is removed, which breaks the reference cycle.
    var connection: HTTP2Connection?
    private var context: ChannelHandlerContext?
    /// True once the connection has ended. Frames are then discarded in both directions.
    private var isShutDown = false

    private var unprocessed: ByteBuffer?
    private var remainingMagicBytes: Int
    private var isDelivering = false
    private var hasPeerSettings = false
    private var hasPeerSettingsAck = false

    private var output = ByteBuffer()
    private var outputPromises: [EventLoopPromise<Void>] = []
    /// The initial capacity of the next output buffer, estimated from the previous write.
    private var expectedOutputBytes = 256
    /// Whether the channel has writes that have not been flushed.
    private(set) var needsFlush = false

    init(isServer: Bool) { remainingMagicBytes = isServer ? Self.clientMagicBytes : 0 }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        shutDown()
        self.context = nil
        connection = nil
    }

    /// Notifies the connection directly, because `NIOHTTP2Handler` drops this event if it never became active.
    func channelInactive(context: ChannelHandlerContext) {
        connection?.disconnected()
        context.fireChannelInactive()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        connection?.writabilityChanged(context: context)
        context.fireChannelWritabilityChanged()
    }

    /// Discards all buffered and future frames.
    func shutDown() {
        isShutDown = true
        unprocessed = nil
        output = ByteBuffer()
        let promises = outputPromises
        outputPromises = []
        for promise in promises { promise.fail(ChannelError.ioOnClosedChannel) }
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isShutDown else { return }
        connection?.beginRead()
        unprocessed.setOrWriteImmutableBuffer(unwrapInboundIn(data))
        deliverFrames()
    }

    /// Whether a frame is waiting because the connection paused.
    var hasCompleteFrame: Bool {
        guard let unprocessed, let header = FrameHeader(unprocessed) else { return false }
        return unprocessed.readableBytes >= FrameHeader.size + header.length
    }

    /// Passes on complete frames for as long as the connection accepts them, and buffers the rest.
    func deliverFrames() {
        guard !isDelivering, let context, let connection else { return }
        isDelivering = true
        defer { isDelivering = false }
        if remainingMagicBytes > 0, let available = unprocessed?.readableBytes,
            let magic = unprocessed?.readSlice(length: min(available, remainingMagicBytes))
        {
            remainingMagicBytes -= magic.readableBytes
            context.fireChannelRead(wrapInboundOut(magic))
        }
        while connection.acceptsFrames, let header = unprocessed.flatMap(FrameHeader.init) {
            // An oversized frame is rejected by its header, so its payload is never buffered.
            let length = header.length > FrameHeader.maxLength ? 0 : header.length
            guard let frame = unprocessed?.readSlice(length: FrameHeader.size + length) else { break }
            connection.process(header) { deliver(frame, header, context: context) }
        }
        // Copy the remainder so that it does not retain the whole read buffer.
        if let rest = unprocessed, rest.readerIndex > 0 || rest.storageCapacity > 2 * rest.readableBytes {
            unprocessed = rest.readableBytes > 0 ? ByteBuffer(bytes: rest.readableBytesView) : nil
        }
    }

    private func deliver(_ frame: ByteBuffer, _ header: FrameHeader, context: ChannelHandlerContext) {
        if header.type == .settings, header.isForConnection, header.length < FrameHeader.maxLength {
            let isAck = header.has(FrameHeader.ackFlag)
            if !isAck, !hasPeerSettings { return deliverFirstSettings(frame, context: context) }
            if isAck, header.length == 0, hasPeerSettings, !hasPeerSettingsAck, connection?.isInHeaderBlock == false {
                // `deliverFirstSettings` has already delivered an acknowledgement.
                hasPeerSettingsAck = true
                return
            }
        }
        context.fireChannelRead(wrapInboundOut(frame))
    }

    /// Lifts the limit of 100 concurrent streams that `NIOHTTP2Handler` assumes in each direction until it has seen
    /// a setting. RFC 9113 §6.5.2 has no initial limit, and gRPC servers often advertise none.
    private func deliverFirstSettings(_ frame: ByteBuffer, context: ChannelHandlerContext) {
        hasPeerSettings = true
        // Prepend SETTINGS_MAX_CONCURRENT_STREAMS, whose identifier is 3. The peer's own value, if any, comes later in
        // the frame and overrides this one.
        let maxConcurrentStreams: UInt16 = 3
        var settings = ByteBuffer()
        settings.writeMultipleIntegers(maxConcurrentStreams, UInt32(Int32.max))
        settings.writeBytes(frame.readableBytesView.dropFirst(FrameHeader.size))
        context.fireChannelRead(wrapInboundOut(FrameHeader.connectionFrame(.settings, payload: settings)))
        guard !isShutDown else { return }
        // Apply the local limits now, even if the peer never acknowledges them.
        context.fireChannelRead(wrapInboundOut(FrameHeader.connectionFrame(.settings, flags: FrameHeader.ackFlag)))
    }

    // MARK: Writing

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .byteBuffer(let bytes) = unwrapOutboundIn(data) else {
            return promise?.fail(ChannelError.operationUnsupported) ?? ()
        }
        append(bytes, promise: promise)
    }

    /// Does nothing, so that `NIOHTTP2Handler` can be flushed without a system call.
    func flush(context: ChannelHandlerContext) {}

    /// Adds bytes to the output buffer. `promise` completes when the buffer has been written to the socket.
    func append(_ bytes: ByteBuffer, promise: EventLoopPromise<Void>? = nil) {
        guard !isShutDown else { return promise?.fail(ChannelError.ioOnClosedChannel) ?? () }
        if output.readableBytes == 0 { output.reserveCapacity(expectedOutputBytes) }
        output.writeImmutableBuffer(bytes)
        if let promise { outputPromises.append(promise) }
        if output.readableBytes >= Self.maxBufferedOutputBytes { writeOutput() }
    }

    /// Writes GOAWAY without involving `NIOHTTP2Handler`. After sending GOAWAY itself, that handler treats DATA for a
    /// new stream as a connection error, which would abort the calls that a graceful shutdown lets finish.
    func appendGoAway(lastStreamID: HTTP2StreamID, code: HTTP2ErrorCode, reason: String) {
        var payload = ByteBuffer()
        payload.writeMultipleIntegers(Int32(lastStreamID), UInt32(http2ErrorCode: code))
        payload.writeString(reason)
        append(FrameHeader.connectionFrame(.goAway, payload: payload))
    }

    func flushToSocket() {
        writeOutput()
        guard needsFlush else { return }
        needsFlush = false
        context?.flush()
    }

    /// Writes the output buffer to the channel without flushing.
    private func writeOutput() {
        guard output.readableBytes > 0 || !outputPromises.isEmpty, let context else { return }
        let (bytes, promises) = (output, outputPromises)
        output = ByteBuffer()
        outputPromises = []
        expectedOutputBytes = min(4096, max(256, bytes.readableBytes))
        needsFlush = true
        for promise in promises.dropFirst() { promises[0].futureResult.cascade(to: promise) }
        context.write(wrapOutboundOut(bytes), promise: promises.first)
    }
}
