import NIOCore

/// Sends and receives frames on a stream after the handshake. Each frame is split into records protected by a
/// `SyncCipher`, in the format that `SyncRecordReader` describes.
///
/// It must be used from a single task.
final class SyncLink {
    private var records: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    private let writer: NIOAsyncChannelOutboundWriter<ByteBuffer>
    private var sendCipher: SyncCipher
    private var reader: SyncRecordReader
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
        sendCipher = ciphers.sends
        reader = SyncRecordReader(cipher: ciphers.receives, maxMessageBytes: maxMessageBytes)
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
        while let buffer = try await records.next() {
            let record = buffer.getBytes(at: buffer.readerIndex, length: buffer.readableBytes) ?? []
            bytesIn += record.count
            count(.bytesIn(record.count))
            if let message = try reader.append(record) { return message }
            watchdog.progress()
        }
        guard !reader.isInMessage else { throw SyncStreamError.closed }
        return nil
    }
}
