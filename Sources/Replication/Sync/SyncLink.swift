import NIOCore

/// Sends and receives frames on a stream after the handshake. Each frame is split into records protected by a
/// `SyncCipher`. A record holds a continuation byte (1 if more follows, otherwise 0) and part of the frame.
///
/// It must be used from a single task.
final class SyncLink {
    private var records: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    private let writer: NIOAsyncChannelOutboundWriter<ByteBuffer>
    private var sendCipher: SyncCipher
    private var receiveCipher: SyncCipher
    private let maxMessageBytes: Int
    private let watchdog: SyncWatchdog
    private let count: (Event) -> Void
    private(set) var bytesIn = 0
    private(set) var bytesOut = 0

    /// A statistics update, reported as it happens.
    enum Event {
        case bytesIn(Int)
        case bytesOut(Int)
        case unknownFrame
    }

    /// The maximum frame bytes per record. With the cipher's overhead this stays well below
    /// `TransportLimits.frameBytes`.
    static let maxRecordBytes = 524_288

    init(
        _ stream: GossipStream, _ ciphers: (sends: SyncCipher, receives: SyncCipher), maxMessageBytes: Int,
        watchdog: SyncWatchdog, count: @escaping (Event) -> Void
    ) {
        records = stream.frames.makeAsyncIterator()
        writer = stream.writer
        (sendCipher, receiveCipher) = ciphers
        self.maxMessageBytes = maxMessageBytes
        self.watchdog = watchdog
        self.count = count
    }

    // MARK: Sending

    /// Sends a frame, suspending while the stream is not writable.
    func send(_ frame: Frame) async throws {
        let bytes = frame.encoded()
        var start = 0
        repeat {
            let end = min(start + Self.maxRecordBytes, bytes.count)
            let record = try sendCipher.seal([end < bytes.count ? 1 : 0] + bytes[start..<end])
            try await writer.write(ByteBuffer(bytes: record))
            bytesOut += record.count
            count(.bytesOut(record.count))
            watchdog.progress()
            start = end
        } while start < bytes.count
    }

    // MARK: Receiving

    /// Returns the next frame of a known kind and version, or nil if the peer has closed the stream.
    func receive() async throws -> Frame? {
        while let message = try await message() {
            do throws(FrameError) {
                let frame = try Frame(decoding: message)
                if case .unknown = frame.body {
                    count(.unknownFrame)
                    continue
                }
                watchdog.progress()
                return frame
            } catch .unknownVersion {
                count(.unknownFrame)
            } catch {
                throw SyncStreamError.frame(error)
            }
        }
        return nil
    }

    private func message() async throws -> [UInt8]? {
        var message: [UInt8] = []
        while let buffer = try await records.next() {
            let record = buffer.getBytes(at: buffer.readerIndex, length: buffer.readableBytes) ?? []
            bytesIn += record.count
            count(.bytesIn(record.count))
            let part = try receiveCipher.open(record)
            guard let more = part.first, more <= 1, more == 0 || part.count > 1 else { throw SyncStreamError.badRecord }
            guard part.count - 1 <= maxMessageBytes - message.count else {
                throw SyncStreamError.messageTooLong(limit: maxMessageBytes)
            }
            message += part.dropFirst()
            if more == 0 { return message }
            watchdog.progress()
        }
        guard message.isEmpty else { throw SyncStreamError.closed }
        return nil
    }
}
