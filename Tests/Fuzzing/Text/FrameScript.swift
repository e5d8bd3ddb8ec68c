import NIOCore
import NIOEmbedded

/// Plays the peer of an HTTP/2 connection on an embedded channel.
///
/// A script is a sequence of steps: an operation, flags, a stream ID, a payload length and the payload. The operations
/// below 16 send a frame of that type. Scripts compute frame lengths, so most mutations leave later frames intact.
struct FrameScript {
    enum Operation: UInt8 {
        case data, headers, priority, reset, settings, pushPromise, ping, goAway, windowUpdate, continuation
        /// Sends the payload without a frame header.
        case raw = 16
        /// Sends HEADERS with a valid request or response head, followed by the payload.
        case head
        /// Sends a gRPC message in `1 + flags % 32` full DATA frames.
        case largeMessage
        /// Sends the previous bytes `flags` more times.
        case flood
        /// Advances the clock by `flags` seconds.
        case wait
        case toggleWritability
        /// Lets the application act: the server shuts down, or the client uses a call.
        case application
    }

    /// Limits the time that one script takes.
    private static let maxFrames = 600

    let channel: EmbeddedChannel
    /// The size of the reads that deliver small frames, or 0 for whole frames.
    let readSize: UInt8
    /// Returns the header block for `head`.
    let head: (_ variant: UInt8) -> [UInt8]
    let application: (_ action: UInt8, _ stream: UInt8) -> Void

    /// Runs a script and then closes the channel. The connection's output must consist of whole frames.
    ///
    /// - Parameter skippedOutput: The length of the preface that precedes the frames of the output.
    func run(_ input: inout FuzzInput, skippedOutput: Int, afterStep: () throws -> Void) throws {
        defer {
            channel.close(promise: nil)
            // The event loop traps if it is released with a timer that outlives the connection by longer.
            channel.embeddedEventLoop.advanceTime(by: .seconds(1))
        }
        var (previous, remainingFrames, output) = ([UInt8](), Self.maxFrames, ByteBuffer())
        while !input.isEmpty, channel.isActive, remainingFrames > 0 {
            let (code, flags, stream) = (input.byte() % 23, input.byte(), input.byte())
            let payload = input.bytes(Int(input.byte()))
            var frames: [[UInt8]] = []
            switch Operation(rawValue: code) {
            case .raw: frames = [payload]
            case .head: frames = [Self.frame(1, flags: flags & 1 | 4, on: stream, head(flags >> 1) + payload)]
            case .largeMessage: frames = Self.largeMessage(frameCount: 1 + Int(flags % 32), on: stream)
            case .flood: frames = Array(repeating: previous, count: Int(flags))
            case .wait: channel.embeddedEventLoop.advanceTime(by: .seconds(Int64(flags)))
            case .toggleWritability:
                channel.isWritable.toggle()
                channel.pipeline.fireChannelWritabilityChanged()
            case .application: application(flags, stream)
            default: frames = [Self.frame(code, flags: flags, on: stream, payload)]
            }
            for frame in frames { write(frame) }
            remainingFrames -= frames.reduce(0) { $0 + 1 + $1.count / 2_048 }
            if let last = frames.last, last.count < 512 { previous = last }
            channel.embeddedEventLoop.run()
            while var bytes = try channel.readOutbound(as: ByteBuffer.self) { output.writeBuffer(&bytes) }
            try afterStep()
        }
        _ = output.readSlice(length: skippedOutput)
        while let header = output.readInteger(as: UInt32.self) {
            try check(header & 0xff <= 9, "the connection sent a frame of type \(header & 0xff)")
            try check(output.readSlice(length: 5 + Int(header >> 8)) != nil, "the connection sent part of a frame")
        }
    }

    func write(_ bytes: [UInt8]) {
        for read in bytes.reads(of: bytes.count < 512 ? readSize : 0) where channel.isActive {
            channel.pipeline.fireChannelRead(ByteBuffer(bytes: read))
        }
        if channel.isActive { channel.pipeline.fireChannelReadComplete() }
        if channel.isActive { channel.read() }
    }

    // MARK: Encoding

    static func step(_ operation: Operation, flags: UInt8 = 0, on stream: UInt8 = 0, _ payload: [UInt8] = []) -> [UInt8]
    {
        [operation.rawValue, flags, stream, UInt8(payload.count)] + payload
    }

    /// Encodes headers as HPACK literals without indexing. Names and values must be shorter than 127 bytes.
    static func fields(_ fields: KeyValuePairs<String, String>) -> [UInt8] {
        fields.flatMap { name, value in [0] + [name, value].flatMap { [UInt8($0.utf8.count)] + $0.utf8 } }
    }

    /// Adds the gRPC message prefix.
    static func message(_ payload: [UInt8], flag: UInt8 = 0) -> [UInt8] { [flag] + bigEndian(payload.count) + payload }

    static func bigEndian(_ number: Int) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) } }

    private static func frame(_ type: UInt8, flags: UInt8, on stream: UInt8, _ payload: [UInt8]) -> [UInt8] {
        bigEndian(payload.count << 8 | Int(type)) + [flags, 0, 0, 0, stream] + payload
    }

    private static func largeMessage(frameCount: Int, on stream: UInt8) -> [[UInt8]] {
        let zeros = [UInt8](repeating: 0, count: 16_384)
        let first = [0] + bigEndian(frameCount * zeros.count - 5) + zeros.dropFirst(5)
        return [frame(0, flags: 0, on: stream, first)]
            + Array(repeating: frame(0, flags: 0, on: stream, zeros), count: frameCount - 1)
    }
}
